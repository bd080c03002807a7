// `JSON.parse` rounds an integer beyond 2^53, so a handler gets such an integer as a string of its digits.
import { jsonExcess } from "../util/json-limits.ts";

/**
 * Returns where the next 16 digits in a row begin, or -1. It reads about every 16th character. A regular expression would take as long as
 * parsing the text.
 */
export function indexOfLongDigits(text: string, from = 0): number {
  for (let start = from; start + 16 <= text.length;) {
    let at = start + 15;
    while (at >= start && text.charCodeAt(at) >= 0x30 && text.charCodeAt(at) <= 0x39) at--;
    if (at < start) return start;
    start = at + 1;
  }
  return -1;
}

const isLarge = (text: unknown): text is string =>
  typeof text === "string" && /^-?[1-9]\d{15,}$/.test(text) && !Number.isSafeInteger(Number(text));

/** Whether a JSON text may hold an integer beyond 2^53. Fractions, and most digits inside strings, do not count. */
export function mayHoldLargeInteger(text: string): boolean {
  for (let at = indexOfLongDigits(text); at >= 0; at = indexOfLongDigits(text, at + 16))
    if (/(?:^|[\s:,[])-?$/.test(text.slice(Math.max(at - 2, 0), at))) return true;
  return false;
}

/** For each parsed object or array: the strings that were numbers in the text, by their keys. */
const numbersIn = new WeakMap<object, Map<string, string>>();

/**
 * The large integers that this process has parsed last, rounded. A handler may have copied them into other objects. A body can also have the
 * same digits as a string, as in `id` and `id_str`, which is noted as `key:number`.
 */
const recent = new Set<number | string>();
const mostRecent = 100_000;

function remember(entry: number | string): void {
  recent.delete(entry);
  recent.add(entry);
  if (recent.size <= mostRecent) return;
  for (const oldest of recent.values().take(mostRecent / 2)) recent.delete(oldest);
}

/** What Node.js has beyond the types of ES2025. */
const json = JSON as unknown as {
  parse(
    text: string,
    reviver: (this: object, key: string, value: unknown, context: { source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): object;
};

/** Like `JSON.parse`, but an integer beyond 2^53 becomes a string of its digits. */
export function parseKeepingDigits(text: string): unknown {
  if (!mayHoldLargeInteger(text)) return JSON.parse(text);
  return json.parse(text, function (key, value, { source }) {
    if (isLarge(value)) remember(`${key}:${Number(value)}`);
    if (typeof value !== "number" || !isLarge(source)) return value;
    remember(value);
    numbersIn.set(this, (numbersIn.get(this) ?? new Map<string, string>()).set(key, source));
    return source;
  });
}

/** Parses an effect's body, or returns `undefined` if it is not JSON or is over a limit. A number that the program wrote stays a number, because it prints the same. */
export function parseEffectJson(text: string): unknown {
  if (jsonExcess(text) !== undefined) return undefined;
  try {
    if (!mayHoldLargeInteger(text)) return JSON.parse(text);
    return json.parse(text, (_key, value, { source }) =>
      isLarge(source) && source !== String(value) ? source : value,
    );
  } catch {
    return undefined;
  }
}

/** For a replacer of `JSON.stringify`: makes a member a number again if `parseKeepingDigits` has made a string of it, and it is unchanged. */
export const asParsed = (holder: object, key: string, value: unknown): unknown =>
  typeof value === "string" && numbersIn.get(holder)?.get(key) === value ? json.rawJSON(value) : value;

/**
 * Returns a JSON text as a handler writes it under releases up to 0.12.0, which round large integers: first with numbers, and then with
 * `String(number)`. Both must count as the same payload. `which`: the integers to round. Returns nothing if the text has none of them.
 */
export function roundedForms(
  payload: Uint8Array | string | null,
  which: "parsed here" | "all" = "parsed here",
): readonly string[] {
  if ((recent.size === 0 && which !== "all") || payload === null) return [];
  const text = typeof payload === "string" ? payload : Buffer.from(payload).toString();
  if (indexOfLongDigits(text) < 0 || jsonExcess(text) !== undefined) return [];
  let isFound = false;
  const rounded = (write: (rounded: number) => unknown): string =>
    JSON.stringify(
      JSON.parse(text, (key, value: unknown) => {
        const number = isLarge(value) ? Number(value) : value;
        if (typeof number !== "number") return value;
        const wasParsed = recent.has(number) && (number === value || !recent.has(`${key}:${number}`));
        if (!wasParsed && which !== "all") return value;
        isFound = true;
        return number === value ? value : write(number);
      }),
    );
  try {
    const withNumbers = rounded(Number);
    return isFound ? [withNumbers, rounded(String)] : [];
  } catch {
    // It is not JSON.
    return [];
  }
}
