import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { parse as parseLossless } from "lossless-json";
import { canonicalJson } from "../../src/message/canonical-json.ts";
import { canonicalNumber } from "../../src/message/canonical-number.ts";
import { maxJsonDepth } from "../../src/message/limits.ts";
import { document, exactMeaning } from "./json-documents.ts";

const canonical = (text: string): string => {
  const result = canonicalJson(text);
  assert.ok(result !== undefined, text);
  return result;
};

test("two documents have one canonical text exactly if they mean the same to a lossless parser", async () => {
  await fc.assert(
    fc.property(fc.array(document, { minLength: 2, maxLength: 12 }), (texts) => {
      const known = new Map<string, string>();
      const reversed = new Map<string, string>();
      for (const text of texts.map((inner) => `[${inner}]`)) {
        const ours = canonical(text);
        const theirs = exactMeaning(parseLossless(text));
        assert.equal(known.get(ours) ?? theirs, theirs, `one text for two meanings: ${ours}`);
        assert.equal(reversed.get(theirs) ?? ours, ours, `two texts for one meaning: ${theirs}`);
        assert.equal(exactMeaning(parseLossless(ours)), theirs);
        assert.equal(canonical(ours), ours);
        known.set(ours, theirs);
        reversed.set(theirs, ours);
      }
    }),
    { numRuns: 2000 },
  );
});

test("the sample of RFC 8785 comes out as there, but with all digits", () => {
  assert.equal(
    canonical(
      '{"numbers": [333333333.33333329, 1E30, 4.50, 2e-3, 0.000000000000000000000000001], "string": "\\u20ac$\\u000F\\u000aA\'\\u0042\\u0022\\u005c\\\\\\"\\/", "literals": [null, true, false]}',
    ),
    '{"literals":[null,true,false],"numbers":[333333333.33333329,1e+30,4.5,0.002,1e-27],"string":"€$\\u000f\\nA\'B\\"\\\\\\\\\\"/"}',
  );
});

test("numbers of one exact value have one text, however they are written", async () => {
  const same = fc.tuple(
    fc.constantFrom("", "-"),
    fc.bigInt({ min: 0n, max: 10n ** 30n }),
    fc.integer({ min: -40, max: 40 }),
    fc.nat(10),
    fc.integer({ min: -400, max: 400 }),
  );
  await fc.assert(
    fc.property(same, ([sign, mantissa, power, zeros, shift]) => {
      const plain = `${sign}${mantissa}e${power}`;
      const padded = `${sign}${mantissa}${"0".repeat(zeros)}E${power - zeros}`;
      const pointed = `${sign}${mantissa}.${"0".repeat(zeros)}e+${power}`.replace("+-", "-");
      const text = String(mantissa);
      const fraction = `${sign}0.${"0".repeat(Math.abs(shift) % 30)}${text}e${power + text.length + (Math.abs(shift) % 30)}`;
      for (const other of [padded, pointed, fraction])
        assert.equal(canonicalNumber(other), canonicalNumber(plain), other);
    }),
  );
});

const numbers: readonly (readonly [string, string | undefined])[] = [
  ["0", "0"],
  ["-0", "0"],
  ["-0.000e-99999999999999999999", "0"],
  ["1.0", "1"],
  ["1e2", "100"],
  ["100", "100"],
  ["9007199254740993", "9007199254740993"],
  ["0.1000000000000000055", "0.1000000000000000055"],
  ["1e400", "1e+400"],
  ["1E-0400", "1e-400"],
  ["10e399", "1e+400"],
  ["123456789012345678901", "123456789012345678901"],
  ["1234567890123456789012", "1.234567890123456789012e+21"],
  ["1000000000000000000000", "1e+21"],
  ["100000000000000000000", "100000000000000000000"],
  ["0.000001", "0.000001"],
  ["0.0000001", "1e-7"],
  ["-12.50", "-12.5"],
  ["1e999999999999999", "1e+999999999999999"],
  ["1e1000000000000000", undefined],
];

for (const [token, expected] of numbers)
  test(`the number ${token} is written ${expected}`, () => assert.equal(canonicalNumber(token), expected));

test("only objects and arrays have a canonical text, with or without a byte order mark", () => {
  assert.equal(canonical('\ufeff{"a":1}'), '{"a":1}');
  for (const text of ["1", '"a"', "null", "", "{", "[1] [1]", '{"a":1,"a":1}', '\ufeff\ufeff{"a":1}'])
    assert.equal(canonicalJson(text), undefined, text);
});

test("nesting is taken up to the limit, and refused far above it without a deep stack", () => {
  const nested = (depth: number): string => `${"[".repeat(depth)}${"]".repeat(depth)}`;
  assert.equal(canonical(nested(maxJsonDepth)), nested(maxJsonDepth));
  assert.equal(canonicalJson('{"a":['.repeat(2_000_000)), undefined);
});
