import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { applyPatch } from "diff";
import { payloadDiff } from "../../../src/operate/payload-diff.ts";

const bytes = (text: string): Buffer => Buffer.from(text);

test("the diff of two JSON payloads shows the values that changed, to the last digit", async () => {
  const diff = await payloadDiff(
    bytes('{"total":12345678901234567890,"account":"a","lines":[1,2]}'),
    bytes('{"account":"b","total":12345678901234567891,"lines":[1,2]}'),
  );
  assert.match(diff, /^-  "account": "a",$/m);
  assert.match(diff, /^\+  "account": "b",$/m);
  assert.match(diff, /^-  "total": 12345678901234567890$/m);
  assert.match(diff, /^\+  "total": 12345678901234567891$/m);
  assert.doesNotMatch(diff, /^[-+].*lines/m);
});

test("a payload that is only written otherwise is said to be the same", async () => {
  assert.match(await payloadDiff(bytes('{"a":1,"b":{}}'), bytes(' {"b":{ }, "a":1}')), /the same/);
});

test("texts are compared line by line, bytes and tombstones by their size", async () => {
  assert.match(await payloadDiff(bytes("UNA\nBGM"), bytes("UNA\nBGX")), /^-BGM\n\+BGX$/m);
  assert.match(await payloadDiff(Buffer.of(255, 0), bytes("x")), /2 bytes became 1 bytes/);
  assert.match(await payloadDiff(null, bytes("x")), /^\+x$/m);
});

test("the diff leads from the one to the other, for any JSON", async () => {
  const pretty = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;
  await fc.assert(
    fc.property(fc.array(fc.integer()), fc.array(fc.integer()), async (a, b) => {
      const diff = await payloadDiff(bytes(JSON.stringify(a)), bytes(JSON.stringify(b)));
      if (JSON.stringify(a) === JSON.stringify(b)) assert.match(diff, /the same/);
      else assert.equal(applyPatch(pretty(a), diff), pretty(b));
    }),
  );
});

test("two large payloads that have nothing in common are not compared to the end", async () => {
  const list = (from: number): Buffer =>
    bytes(JSON.stringify(Array.from({ length: 50_000 }, (_, i) => i * 2 + from)));
  const [before, after] = [list(0), list(1)];
  assert.match(await payloadDiff(before, after), /differ too much/);
});
