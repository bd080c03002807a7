import { jsonExcess, maxJsonMembers } from "../util/json-limits.ts";
import { parseJson } from "../util/parse-json.ts";
import { maxJsonDepth } from "./limits.ts";

// Finds parts of a JSON text that `JSON.parse` accepts, without validating it.

/** A part of a JSON text: `text.slice(start, end)` is its value. */
export interface JsonPart {
  readonly start: number;
  readonly end: number;
}

/**
 * Finds the members of a JSON object by key, or the first `mostItems` items of an array by index, so that they can be taken
 * out exactly as they are written. Returns a reason for other values, for a key that occurs twice, for nesting over
 * `maxJsonDepth`, and for more parts than `maxJsonMembers`. Never throws. Linear.
 */
export function jsonParts(text: string, mostItems = Infinity): ReadonlyMap<string, JsonPart> | string {
  const parts = new Map<string, JsonPart>();
  // A byte order mark may come first.
  let at = skipSpace(text, text.charCodeAt(0) === 0xfeff ? 1 : 0);
  const isArray = text.charCodeAt(at) === 0x5b;
  if (!isArray && text.charCodeAt(at) !== 0x7b) return "it is not a JSON object";
  at = skipSpace(text, at + 1);
  while (at < text.length && text.charCodeAt(at) !== (isArray ? 0x5d : 0x7d)) {
    let key: string | undefined;
    if (!isArray) {
      if (text.charCodeAt(at) !== 0x22) return "a key is missing";
      const keyEnd = skipString(text, at);
      key = unquote(text.slice(at, keyEnd));
      if (key === undefined) return "it has a wrong escape in a key";
      if (parts.has(key)) return "it has a key twice";
      at = skipSpace(text, keyEnd);
      if (text.charCodeAt(at) !== 0x3a) return "a colon is missing";
      at = skipSpace(text, at + 1);
    }
    const end = skipValue(text, at);
    if (end === undefined) return `it nests over ${maxJsonDepth} levels`;
    if (end === at) return "a value is missing";
    if (!isArray || parts.size < mostItems) parts.set(key ?? String(parts.size), { start: at, end });
    if (parts.size > maxJsonMembers) return jsonExcess(text) ?? `it has over ${maxJsonMembers} parts`;
    at = skipSpace(text, end);
    if (text.charCodeAt(at) === 0x2c) at = skipSpace(text, at + 1);
  }
  return parts;
}

/** The first `most` of the objects and arrays that follow each other in a text, as `jq` prints them. `undefined` for other texts. */
export function jsonSequence(text: string, most: number): readonly string[] | undefined {
  const values: string[] = [];
  for (let at = skipSpace(text, 0); at < text.length;) {
    const end = text[at] === "{" || text[at] === "[" ? skipValue(text, at) : undefined;
    if (end === undefined) return undefined;
    if (values.push(text.slice(at, end)) === most) break;
    at = skipSpace(text, end);
  }
  return values;
}

/** Returns the value of a JSON string, or `undefined` if it has a wrong escape. */
export const unquote = (quoted: string): string | undefined =>
  quoted.includes("\\") ? (parseJson(quoted) as string | undefined) : quoted.slice(1, -1);

/** Returns the position of the first character from `from` on that is not white space. */
export function skipSpace(text: string, from: number): number {
  let at = from;
  let code = text.charCodeAt(at);
  while (code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09) code = text.charCodeAt(++at);
  return at;
}

/** The end of the string that begins at `from`, or the end of the text. */
function skipString(text: string, from: number): number {
  let at = from + 1;
  while (at < text.length) {
    const code = text.charCodeAt(at++);
    if (code === 0x22) return at;
    if (code === 0x5c) at++;
  }
  return text.length;
}

/** The end of the value that begins at `from`; `undefined` if it nests too deeply. */
export function skipValue(text: string, from: number): number | undefined {
  let depth = 0;
  let at = from;
  while (at < text.length) {
    const code = text.charCodeAt(at);
    switch (code) {
      case 0x22:
        at = skipString(text, at);
        if (depth === 0) return at;
        break;
      case 0x7b:
      case 0x5b:
        if (++depth > maxJsonDepth) return undefined;
        at++;
        break;
      case 0x7d:
      case 0x5d:
        if (depth === 0) return at;
        at++;
        if (--depth === 0) return at;
        break;
      case 0x2c:
      case 0x20:
      case 0x0a:
      case 0x0d:
      case 0x09:
        if (depth === 0) return at;
        at++;
        break;
      default:
        at++;
    }
  }
  return text.length;
}
