import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError } from "../errors.ts";
import type { Message } from "./message.ts";
import { property } from "./property.ts";
import { printable, showValue } from "../util/show-value.ts";

/** `issues`: what the schema said, shortened. `error.code`: `invalid-payload`, or `malformed` if it is not JSON. */
export type Validation<Data> =
  | { readonly ok: true; readonly data: Data }
  | { readonly ok: false; readonly error: InboxError; readonly issues: readonly string[] };

/** What a schema has found at one place of a payload, without the value. */
export interface Issue {
  readonly path: readonly (string | number)[];
  readonly message: string;
}

/** The error of a payload that does not fit its schema. */
export class InvalidPayload extends InboxError {
  declare readonly issues: readonly Issue[];

  constructor(text: string, issues: readonly Issue[]) {
    super("invalid-payload", text);
    // Not enumerable, because the text has them already.
    Object.defineProperty(this, "issues", { value: issues, configurable: true });
  }
}

const maxIssues = 10;
const maxIssueCharacters = 200;

/**
 * Validates a message's payload with a Standard Schema. The input is `message.json()`, so a missing payload is validated as
 * `null`. Returns a promise only if the schema does. Errors that the schema throws are not caught, because they are bugs and
 * not the message's fault.
 */
export function validateData<Data>(
  schema: StandardSchemaV1<unknown, Data>,
  message: Message,
): Validation<Data> | Promise<Validation<Data>> {
  let input: unknown;
  try {
    input = message.json();
  } catch (error) {
    if (error instanceof InboxError) return { ok: false, error, issues: [] };
    throw error;
  }
  const result = schema["~standard"].validate(input);
  return "then" in result
    ? result.then((settled) => toValidation(settled, message, input))
    : toValidation(result, message, input);
}

function toValidation<Data>(
  result: StandardSchemaV1.Result<Data>,
  message: Message,
  input: unknown,
): Validation<Data> {
  if (!result.issues) return { ok: true, data: result.value };
  const issues = describeIssues(result.issues, input);
  const text = `The payload of message ${showValue(message.id)} of ${showValue(message.producer)} does not fit the schema: ${issues.join("; ")}`;
  const listed = firstOf(result.issues, maxIssues).map((issue) => readIssue(issue, input));
  return { ok: false, error: new InvalidPayload(text, listed), issues };
}

/** Says what a schema has found, shortened and without the values of `input`. */
export function describeIssues(all: readonly StandardSchemaV1.Issue[], input: unknown): readonly string[] {
  const issues = firstOf(all, maxIssues).map((issue) => describeIssue(readIssue(issue, input)));
  const more = all.length - issues.length;
  return more > 0 ? [...issues, `and ${more} more`] : issues;
}

/** Where Zod, Valibot and ArkType say what they have found. In a sentence of the application, "received" may be an ordinary word. */
const foundPart = /((?<=[:,.] |\bbut )received |\breceived: |\(was )(.*)/is;
const typeName =
  /^(?:an? )?(?:string|number|integer|float|nan|bigint|boolean|object|array|date|null|undefined|missing)\)?$/i;

/** Masks whatever follows "received" or "(was", unless it only names a type. It is payload, which errors must not contain. */
const withoutFound = (message: string): string =>
  message.replace(foundPart, (whole, lead: string, found: string) =>
    typeName.test(found) ? whole : `${lead}***${lead.startsWith("(") ? ")" : ""}`,
  );

/** Masks a value that a message quotes anywhere else. A very short one could be part of a word or a limit, so it stays. */
function withoutValue(message: string, value: unknown): string {
  const quoted = typeof value === "string" || typeof value === "number" ? JSON.stringify(value) : "";
  return quoted.length < 4
    ? message
    : message.replaceAll(quoted, "***").replaceAll(`'${String(value)}'`, "***");
}

function readIssue(issue: StandardSchemaV1.Issue, input: unknown): Issue {
  const keys = firstOf(issue.path ?? [], 32).map((part) => (typeof part === "object" ? part.key : part));
  // A schema may have changed the value. Valibot gives the new one as `input`, and ArkType as `data`.
  const values = [
    keys.map(String).reduce(property, input),
    property(issue, "input"),
    property(issue, "data"),
  ];
  return {
    path: keys.map((key) => (typeof key === "number" ? key : shortened(String(key)))),
    message: shortened(withoutFound(values.reduce<string>(withoutValue, issue.message))),
  };
}

/** Returns a plain array. `slice` would keep ArkType's subclass, whose `toJSON` fails for other items. */
const firstOf = <Item>(list: readonly Item[], count: number): Item[] => list.values().take(count).toArray();

const describeIssue = ({ path, message }: Issue): string =>
  printable(shortened(path.length === 0 ? message : `${path.join(".")}: ${message}`));

const shortened = (text: string): string =>
  text.length > maxIssueCharacters ? `${text.slice(0, maxIssueCharacters)}...` : text;
