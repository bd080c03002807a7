import { canonicalNumber } from "./canonical-number.ts";
import type { PointerTree } from "./json-pointer.ts";
import { maxJsonDepth } from "./limits.ts";
import { decodeUtf8 } from "./utf8.ts";
import { unquote } from "./json-parts.ts";

/**
 * Computes a digest of what a JSON object or array means: the order of keys, white space, escapes, and the spelling of
 * numbers do not matter, and every digit of a number does. Leaves out the parts that `except` names. Returns
 * `undefined` for anything else, for documents that two readers could understand differently (duplicate keys, lone
 * surrogates), and for nesting over `maxJsonDepth`. Never throws.
 *
 * It reads the bytes once and sorts nothing: the members of an object are hashed one by one, and the hashes are added up
 * (decision 3). Two documents have the same digest by accident once in 2^64 times. Someone who tries can build such documents.
 */
export function jsonMeaning(bytes: Uint8Array, except?: PointerTree): string | undefined {
  try {
    return new Reader(bytes).document(except);
  } catch (error) {
    if (error === notComparable) return undefined;
    throw error;
  }
}

// Not an Error: a stack trace would cost more than reading the text, and hostile payloads come by the thousand.
const notComparable = Symbol("not comparable");

// A hash is two numbers of 32 bits, made in the same way with other factors.
const factorA = 0x9e3779b1;
const factorB = 0x5f356495;

// What a hash begins with, so that "1" and 1 differ.
const stringSeedA = 0x2545f491;
const stringSeedB = 0x1f83d9ab;
const numberSeedA = 0x7137449f;
const numberSeedB = 0x428a2f98;

/** Joins a value to a key, or to the items before it. The steps of MurmurHash3. */
function join(before: number, value: number, factor: number): number {
  const mixed = Math.imul(value ^ (value >>> 16), 0x85ebca6b);
  const joined = Math.imul(before ^ mixed ^ (mixed >>> 13), factor);
  return joined ^ (joined >>> 16);
}

const isDigit = (code: number | undefined): boolean => code !== undefined && code >= 0x30 && code <= 0x39;

const result = Buffer.alloc(8);
/** The hashes of the keys of all objects that are open. One list for all documents, because a new one takes longer to fill. */
const openKeys: number[] = [];

/** Reads the document from left to right. Each method begins at `at`, and leaves the hash of what it read in `a` and `b`. */
class Reader {
  readonly text: Uint8Array;
  at = 0;
  a = 0;
  b = 0;
  /** How many numbers of `openKeys` are in use. */
  top = 0;

  constructor(text: Uint8Array) {
    this.text = text;
  }

  document(except: PointerTree | undefined): string {
    const { text } = this;
    if (openKeys.length > 10_000) openKeys.length = 0;
    if (text[0] === 0xef && text[1] === 0xbb && text[2] === 0xbf) this.at = 3;
    const first = this.skipSpace();
    this.value(except, 0);
    // Reading behind the end, even once, makes every later read slower.
    if (this.at < text.length) this.skipSpace();
    if (this.at < text.length) this.refuse();
    if (first !== 0x7b && first !== 0x5b) this.refuse();
    result.writeInt32BE(this.a, 0);
    result.writeInt32BE(this.b, 4);
    return result.toString("hex");
  }

  value(except: PointerTree | undefined, depth: number): void {
    switch (this.skipSpace()) {
      case 0x22:
        return this.string();
      case 0x7b:
        return this.object(except, this.deeper(depth));
      case 0x5b:
        return this.array(except, this.deeper(depth));
      case 0x74:
        return this.word("true", 0x3c6ef372);
      case 0x66:
        return this.word("false", 0x1b873593);
      case 0x6e:
        return this.word("null", 0x510e527f);
      case undefined:
      default:
        return this.number();
    }
  }

  deeper(depth: number): number {
    return depth < maxJsonDepth ? depth + 1 : this.refuse();
  }

  object(except: PointerTree | undefined, depth: number): void {
    this.at++;
    const outer = this.top;
    let a = 0x6a09e667;
    let b = 0x3b67ae85;
    let seen = 0;
    let maybeTwice = false;
    let code = this.skipSpace();
    if (code === 0x7d) this.at++;
    while (code !== 0x7d) {
      if (this.skipSpace() !== 0x22) this.refuse();
      const keyFrom = this.at;
      this.string();
      const { a: keyA, b: keyB } = this;
      openKeys[this.top++] = keyA;
      openKeys[this.top++] = keyB;
      const bit = 1 << (keyA >>> 27);
      if ((seen & bit) !== 0) maybeTwice = true;
      seen |= bit;
      const part = except?.children.get(this.textFrom(keyFrom));
      if (this.skipSpace() !== 0x3a) this.refuse();
      this.at++;
      this.value(part, depth);
      if (part?.leftOut !== true) {
        a = (a + join(keyA, this.a, factorB)) | 0;
        b = (b + join(keyB, this.b, factorA)) | 0;
      }
      code = this.skipSpace();
      this.at++;
      if (code !== 0x2c && code !== 0x7d) this.refuse();
    }
    if (maybeTwice && hasTwice(openKeys, outer, this.top)) this.refuse();
    this.top = outer;
    this.a = a;
    this.b = b;
  }

  array(except: PointerTree | undefined, depth: number): void {
    this.at++;
    let a = 0x243f6a88;
    let b = 0x13198a2e;
    let code = this.skipSpace();
    if (code === 0x5d) this.at++;
    for (let index = 0; code !== 0x5d; index++) {
      const part = except?.children.get(String(index));
      this.value(part, depth);
      if (part?.leftOut !== true) {
        a = join(a, this.a, factorB);
        b = join(b, this.b, factorA);
      }
      code = this.skipSpace();
      this.at++;
      if (code !== 0x2c && code !== 0x5d) this.refuse();
    }
    this.a = a;
    this.b = b;
  }

  string(): void {
    const { text } = this;
    const { length } = text;
    let a = stringSeedA;
    let b = stringSeedB;
    for (let at = this.at + 1; at < length; at++) {
      const code = text[at]!;
      if (code === 0x22) {
        this.at = at + 1;
        this.a = a;
        this.b = b;
        return;
      }
      if (code === 0x5c) return this.escapedString(at);
      if (code < 0x20) this.refuse();
      a = Math.imul(a ^ code, factorA);
      b = Math.imul(b ^ code, factorB);
    }
    this.refuse();
  }

  escapedString(escape: number): void {
    const { text, at: from } = this;
    let at = escape;
    while (at < text.length && text[at] !== 0x22) at += text[at] === 0x5c ? 2 : 1;
    if (at >= text.length) this.refuse();
    this.at = at + 1;
    const value = this.textFrom(from);
    if (!value.isWellFormed()) this.refuse();
    this.hash(Buffer.from(value), stringSeedA, stringSeedB);
  }

  /** The value of the string that was just read. */
  textFrom(from: number): string {
    const raw = decodeUtf8(this.text.subarray(from, this.at));
    return (raw && unquote(raw)) ?? this.refuse();
  }

  number(): void {
    const { text, at: from } = this;
    let a = numberSeedA;
    let b = numberSeedB;
    let at = from;
    let code = text[at]!;
    if (code === 0x2d) {
      a = Math.imul(a ^ code, factorA);
      b = Math.imul(b ^ code, factorB);
      code = text[++at]!;
    }
    const whole = at;
    for (; code >= 0x30 && code <= 0x39; code = text[++at]!) {
      a = Math.imul(a ^ code, factorA);
      b = Math.imul(b ^ code, factorB);
    }
    // Most numbers are written in the usual way. Others, such as 1e2, are written anew first.
    const oddZero = text[whole] === 0x30 && (code === 0x2e ? text[at + 1] === 0x30 : whole > from);
    if (at === whole || at - whole > (text[whole] === 0x30 ? 1 : 21) || oddZero || (code | 0x20) === 0x65)
      return this.otherNumber(from);
    if (code === 0x2e) {
      let nextA = Math.imul(a ^ code, factorA);
      let nextB = Math.imul(b ^ code, factorB);
      const fraction = ++at;
      for (code = text[at]!; code >= 0x30 && code <= 0x39; code = text[++at]!) {
        nextA = Math.imul(nextA ^ code, factorA);
        nextB = Math.imul(nextB ^ code, factorB);
        // Zeros at the end do not count.
        if (code === 0x30) continue;
        a = nextA;
        b = nextB;
      }
      if (at === fraction || (code | 0x20) === 0x65) return this.otherNumber(from);
    }
    this.at = at;
    this.a = a;
    this.b = b;
  }

  otherNumber(from: number): void {
    const { text } = this;
    const whole = text[from] === 0x2d ? from + 1 : from;
    let at = text[whole] === 0x30 ? whole + 1 : this.digits(whole);
    if (text[at] === 0x2e) at = this.digits(at + 1);
    if (text[at] === 0x65 || text[at] === 0x45) {
      const sign = text[at + 1];
      at = this.digits(sign === 0x2b || sign === 0x2d ? at + 2 : at + 1);
    }
    this.at = at;
    const value = canonicalNumber(Buffer.from(text.subarray(from, at)).toString("latin1"));
    if (value === undefined) this.refuse();
    this.hash(Buffer.from(value), numberSeedA, numberSeedB);
  }

  /** The end of the digits that begin at `from`. There must be at least one. */
  digits(from: number): number {
    let at = from;
    while (isDigit(this.text[at])) at++;
    return at > from ? at : this.refuse();
  }

  word(expected: string, seed: number): void {
    for (let i = 0; i < expected.length; i++)
      if (this.text[this.at + i] !== expected.charCodeAt(i)) this.refuse();
    this.at += expected.length;
    this.a = seed;
    this.b = ~seed;
  }

  hash(bytes: Uint8Array, a: number, b: number): void {
    for (const code of bytes) {
      a = Math.imul(a ^ code, factorA);
      b = Math.imul(b ^ code, factorB);
    }
    this.a = a;
    this.b = b;
  }

  /** Moves to the next byte that is not white space and returns it. */
  skipSpace(): number | undefined {
    const { text } = this;
    let code = text[this.at];
    while (code === 0x20 || code === 0x0a || code === 0x0d || code === 0x09) code = text[++this.at];
    return code;
  }

  refuse(): never {
    throw notComparable;
  }
}

/** Whether two of the keys that begin at `from` are the same. */
function hasTwice(keys: readonly number[], from: number, length: number): boolean {
  if (length - from > 64) {
    const own = new Set<number>();
    for (let i = from; i < length; i += 2) own.add(keys[i]! * 0x200000 + (keys[i + 1]! >>> 11));
    return own.size * 2 < length - from;
  }
  for (let i = from + 2; i < length; i += 2)
    for (let k = from; k < i; k += 2) if (keys[i] === keys[k] && keys[i + 1] === keys[k + 1]) return true;
  return false;
}
