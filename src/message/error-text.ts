import { causes, codeOf, InboxError } from "../errors.ts";
import { isSecretHeader } from "./credential-headers.ts";
import { failedQuery, withoutCopiedValues, withoutOrmValues } from "./orm-text.ts";
import { printable } from "../util/show-value.ts";
import { withoutCredentials } from "../util/url-credentials.ts";

const longest = 500;

// JSON.parse quotes the text that it could not read. That may be a payload.
const quotedJson = /(?:Unexpected token .{0,20}?, )?(?:\.{3})?"[^]{0,200}"(?:\.{3})? is not valid JSON/gu;

const withoutPayload = (text: string): string =>
  text.includes("is not valid JSON")
    ? text.slice(0, 16_384).replace(quotedJson, "The text is not valid JSON")
    : text;

// A value ends at `?`, so that the query of a URL inside a parameter is searched too. Short names only count in a query, and not in a form.
const withoutSecretParameters = (text: string): string =>
  text
    .replace(/([?&][\w.%[\]-]+=)[^\s&?#"'<>)]+/g, (pair, start: string) =>
      isSecretHeader(start.slice(1, -1)) ? `${start}***` : pair,
    )
    .replace(/\?[^\s"'<>]+/g, (query) => query.replace(/([?&](?:sig|key|code)=)[^&?#)]+/gi, "$1***"));

/** Hides credentials in URLs, payloads that JSON.parse quotes, and values that Drizzle and Prisma quote. */
export const withoutSecrets = (text: string): string =>
  withoutSecretParameters(withoutCredentials(withoutPayload(withoutCopiedValues(text))));

/** Stands between a cause and the error that wraps it. */
export const whichCaused = "; which caused ";

/** An error or one of its causes, with a message that has no secrets. */
interface Link {
  readonly value: unknown;
  readonly message: string;
}

/** The error and its causes, innermost first. */
function linksOf(error: unknown): readonly Link[] {
  const links: (Link & { readonly original: string })[] = [];
  for (const value of [...causes(error)].reverse()) {
    try {
      const original = value instanceof Error ? value.message : textOfValue(value);
      let message = value instanceof Error ? ownMessage(value) : original;
      // A wrapper often repeats the message of its cause.
      for (const inner of links.toReversed())
        if (inner.original !== "") message = message.replace(inner.original, () => inner.message);
      links.push({ value, original, message: withoutSecrets(message) });
    } catch {
      links.push({ value: undefined, original: "", message: "an error that cannot be printed" });
    }
  }
  return links.filter((link, at) => at === 0 || !onlyWraps(link));
}

const onlyWraps = ({ value, message }: Link): boolean =>
  message === failedQuery || (value instanceof Error && value.name === "DriverAdapterError");

/** For a host with several addresses, Node.js throws an AggregateError with an empty message. */
function ownMessage(error: Error): string {
  if (error.message !== "" || !(error instanceof AggregateError)) return withoutOrmValues(error);
  const errors = error.errors.slice(0, 4).filter((one) => one instanceof Error);
  return errors.map(withoutOrmValues).join("; ");
}

/** Prisma's adapters describe a cause with a plain object. */
function messageIn(value: unknown): string | undefined {
  const { message, originalMessage } = Object(value) as Record<string, unknown>;
  const text = message ?? originalMessage;
  return typeof text === "string" ? text : undefined;
}

const textOfValue = (value: unknown): string => messageIn(value) ?? String(value);

/**
 * Describes an error for tables and outcomes: its innermost cause first, with names and codes, without secrets. Accepts any
 * thrown value.
 */
export function errorToStore(error: unknown): string {
  const links = linksOf(error);
  const told = links.filter((link, at) => {
    const [inner, outer] = [links.slice(0, at), links.slice(at + 1)];
    // The inbox's own errors explain their cause.
    if (outer.some(({ value, message }) => value instanceof InboxError && message.includes(link.message)))
      return false;
    return (
      link.value instanceof InboxError || !inner.some((one) => isError(one) && one.message === link.message)
    );
  });
  const [first, second] = told;
  // A cause such as an id or a response explains nothing by itself.
  if (first === undefined || second === undefined || isError(first))
    return told.map(namedText).join(whichCaused) || "unknown error";
  const texts = told.slice(1).map(namedText);
  if (!second.message.includes(first.message)) texts[0] += `; caused by ${namedText(first)}`;
  return texts.join(whichCaused);
}

const isError = ({ value }: Link): boolean => value instanceof Error || messageIn(value) !== undefined;

function namedText({ value, message }: Link): string {
  // The code of an InboxError is stored beside the text.
  if (value instanceof InboxError) return message;
  const code = codeOf(value);
  const text = value instanceof Error ? withName(value.name, message) : message;
  return code === "" || text.includes(code) ? text : `${text} (${code})`;
}

function withName(name: string, message: string): string {
  if (message === "") return name;
  // pg names its errors "error".
  return name === "Error" || name === "error" ? message : `${name}: ${message}`;
}

/** Describes what failed and why on one short line, without secrets. Accepts any thrown value. */
export function errorToLog(error: unknown): string {
  const texts: string[] = [];
  for (const link of linksOf(error).toReversed()) {
    const { value, message } = link;
    if (!isError(link) && typeof value !== "string") continue;
    const text = message || codeOf(value) || (value instanceof Error ? value.name : "");
    if (!texts.some((known) => known.includes(text))) texts.push(text);
  }
  return oneLine(texts.join(": ") || "unknown error");
}

/** The start of a text, as one line of a log. */
export const oneLine = (text: string): string => printable(text.slice(0, longest).replace(/\s*\n\s*/g, " "));
