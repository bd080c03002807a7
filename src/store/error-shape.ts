import { hash } from "node:crypto";
import { whichCaused } from "../message/error-text.ts";
import { splitError } from "../message/error-place.ts";
import { jsonReasons } from "./json-reasons.ts";

/** An error without what is different from message to message, and the short name of all errors of that shape. */
export interface ErrorShape {
  /** For people: `550 no mailbox <address>`. At most 300 characters. */
  readonly shape: string;
  /** 16 hex digits over code and shape. */
  readonly group: string;
}

const readCharacters = 1_000;
const shapeCharacters = 300;

type Mask = readonly [RegExp, string];

// A quotation begins where no word ends, so that an apostrophe begins none. The names of tables and the like stay: what is
// missing in one table is another cause than what is missing in the next.
const doubleQuotes: Mask = [
  /(?<![\p{L}\p{N}])(?<!\b(?:relation|table|column|constraint|schema) (?="\w{0,62}[\p{L}\p{N}]"))"[^"\n]*"/gu,
  '"…"',
];

// In this order: what is masked is out of reach of the rules behind it. Each is linear, and none of the marks holds
// anything that a rule would mask again.
const masks: readonly Mask[] = [
  [/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/gi, "<uuid>"],
  doubleQuotes,
  [/(?<![\p{L}\p{N}])'[^'\n]*'(?![\p{L}])/gu, "'…'"],
  [/`[^`\n]*`/g, "`…`"],
  [/=\([^()\n]*\)/g, "=(…)"],
  [/[\w.+-]{1,64}@[\w-]{1,64}(?:\.[\w-]{1,64})+/g, "<address>"],
  // The SQLSTATE behind an error of PostgreSQL, if it has a letter. The text says the same.
  [/ \((?=\d{0,4}[A-Z])(?=[A-Z]{0,4}\d)[0-9A-Z]{5}\)(?=$|;)/g, ""],
  // Names that machines make: long words in which letters and digits are mixed.
  [/(?<![\w-])(?=[A-Za-z_-]{0,64}\d)(?=[\d_-]{0,64}[A-Za-z])[\w-]{16,}(?![\w-])/g, "<id>"],
  [/\b0x[0-9a-f]+\b/gi, "<n>"],
  [/[-+]?\d+(?:[.,:]\d+)*/g, "<n>"],
];

/**
 * The shape of an error: numbers, ids, quoted texts, addresses and UUIDs are masked, so that thousands of failures with
 * one cause are one group. Status and error codes stay readable, and so do the reasons in JSON. Only the innermost cause counts.
 * Takes any text; reads its first 1,000 characters.
 */
export function errorShape(code: string, error: string): ErrorShape {
  const text = splitError(error).error.slice(0, readCharacters).split(whichCaused, 1)[0]!.toWellFormed();
  // The group does not depend on the codes that are kept, so keeping another code does not split stored groups.
  const group = hash("sha256", `${code}\n${shapeOf(text, [])}`, "hex").slice(0, 16);
  return { shape: shapeOf(text, [standards, ...codes]), group };
}

/** Masks the codes in a shape. A group needs that if its errors may differ in them, as `HTTP 404` and `HTTP 503` do. */
export const withoutCodes = (shape: string): string =>
  shortened(masked(shape, [standards], masks.toSpliced(masks.indexOf(doubleQuotes), 1)));

/** What tells the cause although it has digits: the name of a standard, and the SQLSTATE behind an error of PostgreSQL. */
const standards =
  /\b(?:(?:UTF|SHA|ISO|AES|RFC)[- ]?\d{1,4}(?:-\d\d?)?|base64|IPv[46]|(?:int|float)[248]|X12|AS[24]|S3)\b| \((?:0[8A]|2[1-8BD]|3[4DF]|4[024]|5[3-8]|P0|XX)[0-9P][0-9A-Z]{2}\)(?=$|;)/gi;

/** Status and error codes. A number counts as a code only where its place says so: a postal code or an amount does not. */
const codes: readonly RegExp[] = [
  // A reply of SMTP or HTTP: `550 no such mailbox`, `Message failed: 550 5.1.1 …`, `Not found (404)`.
  /(?<=^|(?:[Ee]rror|failed|rejected|refused|login): )[45]\d\d(?=:?[ -](?![A-Z]{3}\b|cents?\b)[A-Za-z]|$)/g,
  /\b[45]\d\d[ -][45]\.\d{1,3}\.\d{1,3}\b|(?<= \()[45]\d\d(?=\)(?:$|;))/g,
  /(?<=\b(?:HTTP|SMTP|status|answered|responded|replied)(?: with)?[ :=]{1,2})[1-5]\d\d\b(?![ -]\d)|\bHTTP\/[\d.]{1,3} \d{3}\b/gi,
  // A code that is called one: `error code 21211`, `SQLSTATE[23505]`, `errno -111`, `reason code AC04`.
  /(?<=(?:\b(?:status|error|response|reply|reason|return|exit|with)[ _]?code|(?:^|[(,.] ?)code|\bsqlstate|\berrno)[ :=[]{1,2})`?-?(?:[A-Z]{0,3}\d{1,5}|\d\d[A-Z]\d\d)\b`?(?![ -]\d)/gi,
  // The codes of Prisma, MongoDB, Oracle, Node.js and gRPC.
  / \(P[1-6]\d{3}\)(?=$|;)|\b(?:E11000|ORA-\d{5}|ERR_[A-Z\d_]{1,60})\b|^1?\d(?= [A-Z_]{7,20}:)/g,
];

function shapeOf(error: string, kept: readonly RegExp[]): string {
  const mask = (text: string): string => masked(text, kept, masks);
  const json = jsonReasons(error, (text) => masked(text, [], masks));
  return shortened(json === undefined ? mask(error) : mask(json.before) + json.reasons + mask(json.after));
}

const shortened = (shape: string): string => shape.trim().slice(0, shapeCharacters).toWellFormed();

/** Masks all that does not lie within a match of `kept`. */
function masked(error: string, kept: readonly RegExp[], rules: readonly Mask[]): string {
  let shape = error;
  for (const [pattern, mark] of rules) {
    const spans = kept.flatMap((one) => [...shape.matchAll(one)]);
    shape = shape.replace(pattern, (found, at: number) =>
      spans.some(({ index, 0: span }) => index <= at && at + found.length <= index + span.length)
        ? found
        : mark,
    );
  }
  shape = shape.replace(/<(n|id|uuid)>(?:\s?,\s?<\1>)+/g, "<$1>, …");
  return shape.replace(/\s+/g, " ");
}
