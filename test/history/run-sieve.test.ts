import assert from "node:assert/strict";
import test from "node:test";
import { deflateSync, gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { runReader, stretches } from "../../src/message/encoded-runs.ts";
import { escapeSigns, unescapes } from "../../src/message/escapes.ts";
import { hasOnlyNoise } from "../../src/message/run-sieve.ts";

const of = (characters: string, maxLength: number) =>
  fc.string({ unit: fc.constantFrom(...characters), maxLength, size: "max" });
const noise = (maxLength: number) => fc.uint8Array({ maxLength, size: "max" }).map((one) => Buffer.from(one));
const content = fc
  .tuple(noise(4), fc.oneof(fc.constantFrom("ANN@", "ann"), of("ab é€😀\t", 12), noise(70)), noise(4))
  .map((parts) => Buffer.concat(parts.map((part) => Buffer.from(part))));
const run = fc
  .tuple(
    fc.oneof({ arbitrary: content, weight: 8 }, content.map(deflateSync), content.map(gzipSync)),
    fc.constantFrom<BufferEncoding>("base64", "base64url", "hex"),
    fc.constantFrom("", "", "x", "0x", "a/", "cus_"),
    fc.constantFrom("", "", "", "\n", "=\r\n", " "),
    fc.nat(80),
  )
  .map(([bytes, encoding, prefix, lineEnd, at]) => {
    const digits = prefix + bytes.toString(encoding);
    return digits.slice(0, at) + lineEnd + digits.slice(at);
  });
const around = fc.constantFrom("", " ", '"', '"data":"', "SAMLRequest=", "é", ".");
const value = fc.array(fc.tuple(around, fc.oneof(run, fc.uuid()), around), { maxLength: 2 });

test("the sieve passes only values in whose runs the full search finds nothing", async () => {
  const counts = { passed: 0, kept: 0 };
  await fc.assert(
    fc.property(value, fc.integer({ min: 4, max: 16 }), (parts, shortest) => {
      const text = parts.flat().join("");
      const isNoise = hasOnlyNoise(text, shortest, /ann@/iu);
      const runs = runReader(shortest)(text);
      if (runs !== undefined) counts[isNoise ? "passed" : "kept"]++;
      if (runs === undefined || !isNoise) return;
      assert.equal(runs.hasOpaque, false);
      assert.doesNotMatch(runs.bytes.toString("latin1"), /ann@/iu);
      assert.equal(runs.bytes.toString().match(stretches), null);
    }),
    { numRuns: 10_000 },
  );
  assert.ok(counts.passed > 1_000 && counts.kept > 1_000, JSON.stringify(counts));
});

test("a text without the signs of an escape has none", async () => {
  const pieces = String.raw`\ u00e9 x 4 41 % & # amp ; =? utf-8?q? ?= [ 1,2,3,4,5,6,7, ] { "0": } BEGIN:V`;
  const text = fc.array(fc.constantFrom(...pieces.split(" "), "\r\n "), { maxLength: 7 });
  await fc.assert(
    fc.property(text, (parts) => {
      const given = parts.join("");
      assert.ok(escapeSigns.test(given) || unescapes.every((unescape) => unescape(given) === given));
    }),
    { numRuns: 20_000 },
  );
});
