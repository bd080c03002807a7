import { unlessThrown } from "../errors.ts";

/** How many characters of an error are kept. */
export const errorLimit = 16_384;

/**
 * Text that PostgreSQL takes whatever it was: NUL becomes the symbol U+2400, lone surrogates U+FFFD, and what is over
 * the limit is cut with a note. For error texts and other things people read, never for identities or payloads.
 */
export function safeText(value: string, maxLength: number): string {
  const cut =
    value.length > maxLength ? `${value.slice(0, maxLength)} … (${value.length} characters)` : value;
  return cut.replaceAll("\0", "\u2400").toWellFormed();
}

/** A text to look for. PostgreSQL cannot hold every text: its replacement matches nothing either. */
export const comparable = (text: string | undefined): string | undefined =>
  text === undefined ? undefined : safeText(text, 16_384);

/** Any value as JSON text that PostgreSQL takes as text: escapes keep NUL and lone surrogates exact. Never throws. */
export function safeJson(value: unknown, maxLength = Number.POSITIVE_INFINITY): string {
  let text: string | undefined;
  try {
    text = JSON.stringify(value, (_key, part: unknown) => (typeof part === "bigint" ? `${part}` : part));
  } catch {
    text = undefined;
  }
  return safeText(text ?? JSON.stringify(describe(value)), maxLength);
}

const describe = (value: unknown): string => unlessThrown(() => String(value)) ?? typeof value;

/** A limit that someone gave, but at least 1 and at most `most`. */
export const within = (limit: number, most: number): number => Math.min(Math.max(limit, 1), most);

const maxBigint = 9_223_372_036_854_775_807n;

/** Whether a text can be a row's number. */
export const isRowId = (id: string): boolean => /^[0-9]{1,19}$/.test(id) && BigInt(id) <= maxBigint;
