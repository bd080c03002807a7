import { causes, codeOf, InboxError } from "../errors.ts";
import { printable } from "./show-value.ts";

const longest = 500;

/** Hides the user, password or token in every URL of a text. Linear. */
export const withoutCredentials = (text: string): string =>
  text.replace(/[^\s@]+@?/g, (part) =>
    part.endsWith("@") ? part.replace(/:\/\/(?:[^/:]*:.*|[^/]*)@$/, "://***@") : part,
  );

// JSON.parse quotes the text that it could not read. That may be a payload.
const quotedJson = /(?:Unexpected token .{0,20}?, )?(?:\.{3})?"[^]{0,200}"(?:\.{3})? is not valid JSON/gu;

const withoutPayload = (text: string): string =>
  text.includes("is not valid JSON")
    ? text.slice(0, 16_384).replace(quotedJson, "The text is not valid JSON")
    : text;

/** Hides credentials in URLs, and payloads that JSON.parse quotes. */
export const withoutSecrets = (text: string): string => withoutCredentials(withoutPayload(text));

/**
 * Describes an error and its causes for tables and outcomes: with names and codes, without secrets. Accepts any thrown
 * value.
 */
export function errorToStore(error: unknown): string {
  const texts: string[] = [];
  for (const link of causes(error)) {
    try {
      const text = withoutSecrets(namedText(link));
      if (!texts.some((known) => known.includes(text))) texts.push(text);
    } catch {
      texts.push("an error that cannot be printed");
    }
  }
  return texts.join("; caused by ") || "unknown error";
}

function namedText(link: unknown): string {
  // The code of an InboxError is stored beside the text.
  if (link instanceof InboxError) return link.message;
  const code = codeOf(link);
  const text = link instanceof Error ? nameAndMessage(link) : textOfValue(link);
  return code === "" || text.includes(code) ? text : `${text} (${code})`;
}

/** Prisma's adapters describe a cause with a plain object. */
function textOfValue(value: unknown): string {
  const { message, originalMessage } = Object(value) as Record<string, unknown>;
  const text = message ?? originalMessage;
  return typeof text === "string" ? text : String(value);
}

function nameAndMessage({ name, message }: Error): string {
  if (message === "") return name;
  // pg names its errors "error".
  return name === "Error" || name === "error" ? message : `${name}: ${message}`;
}

/** Describes an error and its causes on one short line, without secrets. Accepts any thrown value. */
export function errorToLog(error: unknown): string {
  const texts: string[] = [];
  for (const link of causes(error)) {
    const text = withoutPayload(messageOf(link));
    if (text !== "" && !texts.some((known) => known.includes(text))) texts.push(text);
  }
  const text = texts.join(": ").slice(0, 4 * longest) || "unknown error";
  return printable(withoutCredentials(text).slice(0, longest));
}

function messageOf(link: unknown): string {
  try {
    if (!(link instanceof Error)) return typeof link === "string" ? link : "";
    // For a host with several addresses, Node.js throws an AggregateError with an empty message.
    const texts = link instanceof AggregateError ? link.errors.slice(0, 4).map(ownText) : [];
    return link.message || texts.join("; ") || (link as { code?: string }).code || link.name;
  } catch {
    return "";
  }
}

const ownText = (error: unknown): string => (error instanceof Error ? error.message : "");
