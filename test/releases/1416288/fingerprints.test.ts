import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { computeFingerprint } from "../../../src/message/fingerprint.ts";
import { importReleased } from "../build-release.ts";

test("the mode j1 gives the JSON fingerprints of 1416288", async () => {
  const old = await importReleased("1416288", ["src/message/fingerprint.ts"]);
  const number = fc.stringMatching(/^-?[0-9]{1,25}(\.[0-9]{1,25})?([eE][+-]?[0-9]{1,17})?$/);
  const document = fc.tuple(fc.json(), number).map(([json, n]) => `{"b": [${n}, 1.0], "a": ${json}}`);
  const odd = fc.constantFrom(
    '\ufeff{"a":1}',
    '{"a":1,"a":2}',
    '"\\ud800"',
    "",
    null,
    "[".repeat(501) + "]".repeat(501),
  );
  const payloads = fc.oneof(document, fc.json(), fc.uint8Array(), odd);
  await fc.assert(
    fc.property(payloads, fc.constantFrom("", "-/a", "-/a/0,/b/1"), (payload, except) => {
      assert.equal(
        computeFingerprint(`j1${except}`, payload).digest,
        old.computeFingerprint(`j${except}`, payload).digest.slice(0, 32),
      );
    }),
    { numRuns: 1_000 },
  );
});
