import { jsonExcess } from "../util/json-limits.ts";
import { parseJson } from "../util/parse-json.ts";
import { jsonParts } from "./json-parts.ts";
import { decodeUtf8, withoutByteOrderMark } from "./utf8.ts";

/**
 * A JSON document that also gives its parts exactly as they are written, with every digit. Parts are named by the keys and
 * indexes that lead to them.
 */
export interface JsonDocument {
  /** What `JSON.parse` returned. */
  readonly value: unknown;
  /** The text of a part; `undefined` if it does not exist, or if a key on the way to it occurs twice. */
  raw(keys: readonly string[]): string | undefined;
  /** Whether a key on the way occurs twice. Two readers might then find two different ids. */
  ambiguous(keys: readonly string[]): boolean;
  /** The value of a part that is a string; otherwise `undefined`. */
  text(keys: readonly string[]): string | undefined;
  /** The first `most` items of an array, as they are written; `undefined` if the part is not an array. */
  items(keys: readonly string[], most: number): readonly string[] | undefined;
}

const twice: unique symbol = Symbol("a key occurs twice");

/** Reads a body as JSON. If it cannot, it returns the reason as a string. */
export function readJson(body: Uint8Array | string | null): JsonDocument | string {
  if (body === null) return "there is no body";
  const decoded = typeof body === "string" ? body : decodeUtf8(body);
  if (decoded === undefined) return "it is not UTF-8";
  const text = withoutByteOrderMark(decoded);
  // Also refuses deep nesting, on which JSON.parse would spend seconds.
  const members = jsonParts(text, 0);
  if (typeof members === "string") return members;
  const value = parseJson(text);
  if (value === undefined) return jsonExcess(text) ?? "it is not JSON";
  const find = (keys: readonly string[]): string | undefined | typeof twice => {
    let found = text;
    for (const key of keys) {
      const parts = found === text && members.size > 0 ? members : jsonParts(found, Number(key) + 1);
      // A valid object whose members cannot be found has one of them twice.
      if (typeof parts === "string") return found.startsWith("{") ? twice : undefined;
      const part = parts.get(key);
      if (part === undefined) return undefined;
      found = found.slice(part.start, part.end);
    }
    return found;
  };
  const raw = (keys: readonly string[]): string | undefined => {
    const found = find(keys);
    return found === twice ? undefined : found;
  };
  return {
    value,
    raw,
    ambiguous: (keys) => find(keys) === twice,
    text(keys) {
      const found = raw(keys);
      return found?.startsWith('"') === true ? (JSON.parse(found) as string) : undefined;
    },
    items(keys, most) {
      const found = raw(keys) ?? "";
      const parts = /^\s*\[/.test(found) ? jsonParts(found, most) : "";
      if (typeof parts === "string") return undefined;
      return Array.from(parts.values(), ({ start, end }) => found.slice(start, end));
    },
  };
}

/** Returns the object or array in a body, or `undefined` if `readJson` cannot read it. */
export function jsonOf(body: Uint8Array | string | null): unknown {
  const document = readJson(body);
  return typeof document === "string" ? undefined : document.value;
}
