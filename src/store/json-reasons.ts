// Most APIs give the reason for an error in JSON, beside request ids and copies of what they were sent. Only the reason tells the cause.
import { parseJson } from "../util/parse-json.ts";

/** The text of an error, divided around its JSON. */
export interface JsonReasons {
  readonly before: string;
  /** Compact JSON that has only the reasons. */
  readonly reasons: string;
  readonly after: string;
}

type MaskText = (text: string) => string;

/** The members in which APIs explain an error, such as `message` and `error_description`. */
const reasonName =
  /^(?:errors?|error[_-]?(?:description|type)|(?:error[_-]?)?(?:messages?|msg|details?|reason|issue|code))$/i;
/** These may also be fields of an echoed request, so they count only if nothing else explains the error. */
const vagueName = /^(?:title|description|type)$/i;
/** JSON in other prose may be a payload, whose `title` or `description` differs each time. */
const errorName = /^errors?$/i;

/** What stands before the body of a response: a status, such as `HTTP 422: ` or `400 Bad Request - `, or at most the error's name. */
const introducesResponse =
  /(?:^|: |\(|\b(?:HTTP|status|code|error|failed|with|answered|responded|returned) )[45]\d\d\)?[ :,-]+(?:[a-z]+[ :,-]+){0,3}$|^(?:\w*Error: )?$/i;
const jsonStart = /\{\s*"|\[\s*[{"]|(?<=^HTTP \d{3}: )"/;

/**
 * Finds the reasons in an error's JSON, which may have been cut, and masks each of them. `undefined` if there are none.
 * Each reason keeps the names of the members around it, so `hideEcho` still finds a redacted field.
 */
export function jsonReasons(error: string, mask: MaskText): JsonReasons | undefined {
  const start = error.search(jsonStart);
  if (start < 0) return undefined;
  const before = error.slice(0, start);
  const { json, after } = firstValue(error.slice(start));
  const reasons = reasonsIn(parseJson(json), mask, introducesResponse.test(before));
  return reasons === undefined ? undefined : { before, reasons: JSON.stringify(reasons), after };
}

/** The JSON at the start of a text. If it was cut, it is closed behind its last whole member. */
function firstValue(text: string): { readonly json: string; readonly after: string } {
  let [closers, json] = ["", ""];
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\[^]?)*"?|[{}[\],]/g)) {
    if (token === ",") json = text.slice(0, index) + closers;
    if (token === "{" || token === "[") closers = (token === "{" ? "}" : "]") + closers;
    if (token === "}" || token === "]") closers = closers.slice(1);
    const end = index + token.length;
    if (closers === "") return { json: text.slice(0, end), after: text.slice(end) };
  }
  return { json, after: "" };
}

/** Returns a value without everything that is not a reason, or `undefined` if nothing is left. */
function reasonsIn(value: unknown, mask: MaskText, isAboutError: boolean): unknown {
  if (typeof value === "string") return isAboutError && value !== "" ? plainWords(value, mask) : undefined;
  if (typeof value !== "object" || value === null) return undefined;
  if (Array.isArray(value)) {
    const items = value.map((item) => reasonsIn(item, mask, isAboutError)).filter(Boolean);
    const different = new Map(items.map((item) => [JSON.stringify(item), item]));
    return different.size === 0 ? undefined : [...different.values()];
  }
  const members = Object.entries(value);
  if (!isAboutError) return reasonsAmong(members, mask, (name) => errorName.test(name));
  // Rails, Laravel and Django list the errors of each field: {"email":["is invalid"]}.
  if (Object.values(value).every(isTextList))
    return reasonsAmong(members, mask, (name) => mask(name) === name);
  return (
    reasonsAmong(members, mask, (name) => reasonName.test(name)) ??
    reasonsAmong(members, mask, (name) => vagueName.test(name))
  );
}

function reasonsAmong(
  members: readonly [string, unknown][],
  mask: MaskText,
  isKept: (name: string) => boolean,
): object | undefined {
  const kept = members
    .filter(([name]) => isKept(name))
    .map(([name, member]): [string, unknown] => [name, reasonsIn(member, mask, true)])
    .filter(([, reasons]) => reasons !== undefined);
  // Some servers write the members in another order each time.
  return kept.length === 0 ? undefined : Object.fromEntries(kept.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** APIs often put values into a reason without quotes, such as `AB12`, a path, or the whole request. Each run of them becomes `…`. */
function plainWords(reason: string, mask: MaskText): string {
  const words = mask(reason.replace(/[{[]\s*["{[][^]*/, "…")).split(" ");
  return words
    .map((word) => (/[<…/@]/.test(word) ? "…" : word))
    .join(" ")
    .replace(/…(?: …)+/g, "…");
}

const isTextList = (value: unknown): boolean =>
  Array.isArray(value) && value.every((item) => typeof item === "string");
