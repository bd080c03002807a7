import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError } from "../errors.ts";
import type { Message } from "./message.ts";
import { property } from "./property.ts";
import { printable, showValue } from "../util/show-value.ts";

/** `issues`: what the schema said, shortened. `error.code`: `invalid-payload`, or `malformed` if it is not JSON. */
export type Validation<Data> =
  | { readonly ok: true; readonly data: Data }
  | { readonly ok: false; readonly error: InboxError; readonly issues: readonly string[] };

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
  return { ok: false, error: new InboxError("invalid-payload", text), issues };
}

/** Says what a schema has found, shortened and without the values of `input`. */
export function describeIssues(all: readonly StandardSchemaV1.Issue[], input: unknown): readonly string[] {
  const issues = all.slice(0, maxIssues).map((issue) => describeIssue(issue, input));
  const more = all.length - issues.length;
  return more > 0 ? [...issues, `and ${more} more`] : issues;
}

/** Removes the value that a schema quotes. It is payload, which errors must not contain. */
function withoutValue(message: string, value: unknown): string {
  if (typeof value !== "string" && typeof value !== "number") return message;
  const quoted = JSON.stringify(value);
  // A shorter value could be part of a word or a limit.
  return quoted.length < 4 ? message : message.replaceAll(quoted, "***").replaceAll(`'${value}'`, "***");
}

function describeIssue(issue: StandardSchemaV1.Issue, input: unknown): string {
  const path = (issue.path ?? [])
    .slice(0, 32)
    .map((segment) => String(typeof segment === "object" ? segment.key : segment));
  const message = withoutValue(issue.message, path.reduce(property, input));
  const text = path.length === 0 ? message : `${path.join(".")}: ${message}`;
  return printable(text.length > maxIssueCharacters ? `${text.slice(0, maxIssueCharacters)}...` : text);
}
