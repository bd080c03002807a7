import { hash } from "node:crypto";
import { whichCaused } from "../message/error-text.ts";

/** An error without what is different from message to message, and the short name of all errors of that shape. */
export interface ErrorShape {
  /** For people: `no account <id> in "…"`. At most 300 characters. */
  readonly shape: string;
  /** 16 hex digits over code and shape. */
  readonly group: string;
}

const readCharacters = 1_000;
const shapeCharacters = 300;

// In this order: what is masked is out of reach of the rules behind it. Each is linear, and none of the marks holds
// anything that a rule would mask again.
const masks: readonly (readonly [RegExp, string])[] = [
  [/\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b/gi, "<uuid>"],
  // A quotation begins where no word ends, so that an apostrophe begins none. The names of tables and the like stay: what is
  // missing in one table is another cause than what is missing in the next.
  [
    /(?<![\p{L}\p{N}])(?<!\b(?:relation|table|column|constraint|schema) (?="\w{0,62}[\p{L}\p{N}]"))"[^"\n]*"/gu,
    '"…"',
  ],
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
 * one cause are one group. Only the innermost cause counts. Takes any text; reads its first 1,000 characters.
 */
export function errorShape(code: string, error: string): ErrorShape {
  const text = error.slice(0, readCharacters).split(whichCaused, 1)[0]!.toWellFormed();
  // The group does not depend on what is kept, so it stays that of entries which earlier releases have stored.
  const group = hash("sha256", `${code}\n${masked(text, () => false)}`, "hex").slice(0, 16);
  return { shape: masked(text, isKept), group };
}

/** What tells the cause although it has digits: the name of a standard, and the SQLSTATE behind an error of PostgreSQL. */
const kept =
  /\b(?:(?:UTF|SHA|ISO|AES|RFC)[- ]?\d{1,4}(?:-\d\d?)?|base64|IPv[46]|(?:int|float)[248]|X12|AS[24]|S3)\b| \((?:0[8A]|2[1-8BD]|3[4DF]|4[024]|5[3-8]|P0|XX)[0-9P][0-9A-Z]{2}\)(?=$|;)/gi;

function isKept(text: string, from: number, to: number): boolean {
  const start = Math.max(0, from - 16);
  const near = [...text.slice(start, to + 16).matchAll(kept)];
  return near.some(({ index, 0: name }) => start + index <= from && to <= start + index + name.length);
}

function masked(error: string, keeps: typeof isKept): string {
  let shape = error;
  for (const [pattern, mark] of masks)
    shape = shape.replace(pattern, (found, at: number, text: string) =>
      keeps(text, at, at + found.length) ? found : mark,
    );
  shape = shape.replace(/<(n|id|uuid)>(?:\s?,\s?<\1>)+/g, "<$1>, …");
  return shape.replace(/\s+/g, " ").trim().slice(0, shapeCharacters).toWellFormed();
}
