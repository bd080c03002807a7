import { parseJson } from "../../util/parse-json.ts";
import { canonicalNumber } from "../canonical-number.ts";
import { skipSpace, skipValue, unquote } from "../json-parts.ts";
import type { PointerTree } from "../json-pointer.ts";
import { withoutByteOrderMark } from "../utf8.ts";

/**
 * Returns the canonical text of a JSON text: RFC 8785's order, escapes and white space, with numbers kept exactly (see
 * `canonicalNumber`). Parts that `except` names are read but left out. Returns `undefined` for what two readers might read
 * differently: duplicate keys, lone surrogates, anything that is not JSON, and nesting over `maxJsonDepth`.
 *
 * It goes from text to text because a parse into objects loses what must be kept: the digits of numbers, duplicate
 * keys, the order of keys that look like numbers.
 */
export function canonicalText(written: string, except: PointerTree | undefined): string | undefined {
  const text = withoutByteOrderMark(written);
  // The depth comes first, because JSON.parse would spend seconds on deep nesting.
  const isTooDeep = skipValue(text, skipSpace(text, 0)) === undefined;
  if (isTooDeep || !text.isWellFormed() || parseJson(text) === undefined) return undefined;
  const writer = new Writer(text);
  const canonical = writer.value(except);
  return writer.isAmbiguous ? undefined : canonical;
}

/** Reads valid JSON once, from left to right, and returns the canonical text of what it has read. */
class Writer {
  isAmbiguous = false;
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  value(except: PointerTree | undefined): string {
    if (this.#skip("{")) return this.#object(except);
    if (this.#skip("[")) return this.#array(except);
    const token = this.#token();
    if (token.startsWith('"')) return JSON.stringify(this.#unquote(token));
    if (token === "true" || token === "false" || token === "null") return token;
    const number = canonicalNumber(token);
    if (number === undefined) this.isAmbiguous = true;
    return number ?? token;
  }

  #object(except: PointerTree | undefined): string {
    const members = new Map<string, string>();
    while (!this.#skip("}")) {
      const key = this.#unquote(this.#token());
      if (members.has(key)) this.isAmbiguous = true;
      this.#skip(":");
      members.set(key, this.value(except?.children.get(key)));
      this.#skip(",");
    }
    // `sort` compares UTF-16 code units, as RFC 8785 does.
    const keys = [...members.keys()].filter((key) => except?.children.get(key)?.leftOut !== true).sort();
    return `{${withCommas(keys.map((key) => `${JSON.stringify(key)}:${members.get(key)}`))}}`;
  }

  #array(except: PointerTree | undefined): string {
    const items: string[] = [];
    for (let index = 0; !this.#skip("]"); index++) {
      const part = except?.children.get(String(index));
      const item = this.value(part);
      if (part?.leftOut !== true) items.push(item);
      this.#skip(",");
    }
    return `[${withCommas(items)}]`;
  }

  /** Passes white space, and then `sign` if it comes next. Returns whether it came. */
  #skip(sign: string): boolean {
    this.#at = skipSpace(this.#text, this.#at);
    const isNext = this.#text[this.#at] === sign;
    if (isNext) this.#at++;
    return isNext;
  }

  /** Reads a string, a number or a word, as it is written. */
  #token(): string {
    const from = this.#at;
    this.#at = skipValue(this.#text, from)!;
    return this.#text.slice(from, this.#at);
  }

  #unquote(token: string): string {
    const value = unquote(token)!;
    if (!value.isWellFormed()) this.isAmbiguous = true;
    return value;
  }
}

/** `join` would copy a large value again at each level of nesting. */
const withCommas = (parts: readonly string[]): string =>
  parts.reduce((all, part) => (all === "" ? part : `${all},${part}`), "");
