import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { parse as parseLossless } from "lossless-json";
import { jsonMeaning } from "../../src/message/json-meaning.ts";
import { pointerTree } from "../../src/message/json-pointer.ts";
import { maxJsonDepth } from "../../src/message/limits.ts";
import { document, exactMeaning } from "./json-documents.ts";

const digest = (text: string, except?: readonly string[]): string | undefined =>
  jsonMeaning(Buffer.from(text), except && pointerTree(except, "except"));

const comparable = (text: string, except?: readonly string[]): string => {
  const found = digest(text, except);
  assert.match(found ?? "none", /^[0-9a-f]{16}$/, text);
  return found!;
};

test("two documents have one digest exactly if they mean the same to a lossless parser", async () => {
  const known = new Map<string, string>();
  const reversed = new Map<string, string>();
  await fc.assert(
    fc.property(document, (inner) => {
      const text = `[${inner}]`;
      const ours = comparable(text);
      const theirs = exactMeaning(parseLossless(text));
      assert.equal(known.get(ours) ?? theirs, theirs, `one digest for two meanings: ${text}`);
      assert.equal(reversed.get(theirs) ?? ours, ours, `two digests for one meaning: ${text}`);
      known.set(ours, theirs);
      reversed.set(theirs, ours);
    }),
    { numRuns: 20_000 },
  );
});

/** Whether a text is JSON, no key is in an object twice, and no string has half a character. */
function isClear(text: string): boolean {
  let wellFormed = true;
  let keys = 0;
  try {
    JSON.parse(text, (key, part: unknown) => {
      if (!key.isWellFormed() || (typeof part === "string" && !part.isWellFormed())) wellFormed = false;
      if (typeof part === "object" && part !== null && !Array.isArray(part)) keys += Object.keys(part).length;
      return part;
    });
  } catch {
    return false;
  }
  const colons = text.replaceAll(/"(?:[^"\\]|\\.)*"/g, "").split(":").length - 1;
  return wellFormed && keys === colons;
}

test("a broken document has a digest exactly if all readers find the same in it", async () => {
  const piece = fc.constantFrom(...'{}[],:"\\0-.e+1 ', "", "\u0001", "\\ud800", "tru", "null");
  const edits = fc.array(fc.tuple(fc.nat(), piece), { minLength: 1, maxLength: 4 });
  await fc.assert(
    fc.property(document, edits, (text, changes) => {
      const broken = changes.reduce((current, [place, insert]) => {
        const at = place % (current.length + 1);
        return current.slice(0, at) + insert + current.slice(insert === "" ? at + 1 : at);
      }, `[${text}]`);
      fc.pre(broken.isWellFormed() && /^\s*[[{]/.test(broken) && !/e[+-]?\d{16}/i.test(broken));
      assert.equal(digest(broken) !== undefined, isClear(broken), broken);
    }),
    { numRuns: 10_000 },
  );
});

test("documents that differ in little have other digests, also in each half alone", () => {
  const digests = new Set<string>();
  const halves = [new Set<string>(), new Set<string>()] as const;
  let count = 0;
  const add = (text: string): void => {
    const found = comparable(text);
    count++;
    digests.add(found);
    halves[0].add(found.slice(0, 8));
    halves[1].add(found.slice(8));
  };
  for (let a = 0; a < 220; a++) {
    for (let b = 0; b < 220; b++) {
      add(`{"a":${a},"b":${b}}`);
      add(`{"a":{"x":${a}},"b":{"x":${b}}}`);
      add(`{"a":"${a}","b":-${b + 1}}`);
      add(`[${a},${b}]`);
    }
  }
  assert.equal(digests.size, count);
  // Of 193,600 random numbers of 32 bits, 4 are there twice on average, and 30 practically never.
  for (const half of halves)
    assert.ok(count - half.size < 30, `${count - half.size} of ${count} half digests collide`);
});

const same: readonly (readonly [string, string])[] = [
  ['{"a":1.0}', '{ "a" : 1 }'],
  ['{"a":1e3}', '{"a":1000}'],
  ['{"a":0.50}', '{"a":5e-1}'],
  ['{"a":-0.0}', '{"a":0}'],
  ['{"a":12.50}', '{"a":12.5}'],
  ['{"\\u0041":"\\u00e9\\/"}', '{"A":"é/"}'],
  ['\ufeff{"a":1,"b":2}', '{"b":2,"a":1}\n'],
];
for (const [one, other] of same)
  test(`${one} means the same as ${other}`, () => assert.equal(comparable(one), comparable(other)));

const different: readonly (readonly [string, string])[] = [
  ['{"a":9007199254740993}', '{"a":9007199254740992}'],
  ['{"a":1}', '{"a":"1"}'],
  ['{"a":1,"b":-1}', '{"a":-1,"b":1}'],
  ['{"a":null}', "{}"],
  ["[]", "{}"],
  ["[[],1]", "[[1]]"],
  ['{"a":{"b":1},"c":2}', '{"a":{"b":1,"c":2}}'],
  ['{"é":1}', '{"e\u0301":1}'],
];
for (const [one, other] of different)
  test(`${one} does not mean the same as ${other}`, () =>
    assert.notEqual(comparable(one), comparable(other)));

test("a key that is there twice is found, in objects of any size and in any spelling", () => {
  for (const count of [2, 10, 32, 33, 5_000]) {
    const members = Array.from({ length: count }, (_, i) => `"k${i}":${i}`);
    comparable(`{${members.join()}}`);
    assert.equal(digest(`{${[...members, '"\\u006b0":0'].join()}}`), undefined);
  }
  assert.equal(digest('{"b":3,"a":1,"a":2}', ["/a"]), undefined);
});

test("scalars, text, deep nesting and bytes that are not UTF-8 in an escaped string are not compared as JSON", () => {
  const nested = (depth: number): string => `${"[".repeat(depth)}${"]".repeat(depth)}`;
  comparable(nested(maxJsonDepth));
  for (const text of [
    "1.0",
    '"a"',
    "null",
    "",
    "hello",
    "[1] [1]",
    "<a/>",
    nested(maxJsonDepth + 1),
    '{"a":['.repeat(500_000),
  ])
    assert.equal(digest(text), undefined, text.slice(0, 20));
  assert.equal(jsonMeaning(Buffer.from('["\\u0041\xff"]', "latin1")), undefined);
});

test("parts that are left out do not count", () => {
  assert.equal(comparable('{"b":1,"a":{"x":1,"y":2}}', ["/a/x"]), comparable('{"a":{"y":2},"b":1}'));
  assert.equal(comparable('[1,{"t":2,"u":3},4]', ["/0", "/1/t"]), comparable('[{"u":3},4]'));
  assert.equal(comparable('{"a\\/b":1,"c~d":2,"":3,"e":4}', ["/a~1b", "/c~0d", "/"]), comparable('{"e":4}'));
  assert.equal(comparable('{"__proto__":1,"e":4}', ["/__proto__"]), comparable('{"e":4}'));
});
