import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { createRedaction } from "../../../src/operate/redact.ts";
import { showEntry } from "../../../src/operate/show-entry.ts";
import { showPayload } from "../../../src/operate/shown-body.ts";
import type { QuarantineEntry } from "../../../src/store/quarantine/find-entry.ts";

const secret = "S3CRET";
const redaction = createRedaction({ redact: ["/secret", "/*/secret"], redactHeaders: ["x-token"] });

test("if parts are redacted, a payload that is not JSON is not shown at all; otherwise bytes stay bytes", () => {
  const open = createRedaction({});
  const bytes = Buffer.of(0xff, 0);
  assert.deepEqual(showPayload(open, null), { kind: "none" });
  assert.deepEqual(showPayload(open, Buffer.from("text")), { kind: "text", text: "text", bytes: 4 });
  assert.deepEqual(showPayload(open, bytes), { kind: "bytes", base64: "/wA=", bytes: 2 });
  assert.deepEqual(showPayload(redaction, null), { kind: "none" });
  for (const payload of [bytes, Buffer.from("text"), Buffer.from('{"a":1,"a":2}')]) {
    assert.deepEqual(showPayload(redaction, payload), { kind: "hidden", bytes: payload.length });
  }
});

const headers = { "X-Token": secret, authorization: secret };

const entryOf = (payload: Uint8Array, repaired: Uint8Array): QuarantineEntry => ({
  ...{ id: "1", status: "repaired", consumer: "c", destination: undefined, tenant: "", producer: "p" },
  ...{ messageId: "m", key: undefined, type: undefined, code: "handler-rejected", error: "e", group: "g" },
  ...{ attempts: 1, deliveries: 1, payloadBytes: payload.length, firstFailedAt: new Date(0) },
  ...{
    lastFailedAt: new Date(0),
    handlerVersion: "1",
    previousId: undefined,
    decisionId: "1",
    decision: "repair",
  },
  ...{ decidedBy: "ann", decidedAt: new Date(0), why: "w", rawIdentity: undefined, time: undefined },
  ...{ fingerprint: "", fingerprintMode: "b" },
  body: { headers, payload },
  repairedBody: { headers, payload: repaired },
});

test("no view of an entry shows a redacted part: not the body, not the repair, not the difference", async () => {
  const member = fc.json().map((json) => json.replaceAll(secret, "x"));
  const body = fc
    .record({ before: member, inside: member, after: member, list: fc.boolean() })
    .map(({ before, inside, after, list }) => {
      const one = `{"a":${before},"secret":{"deep":[${inside},"${secret}"]},"z":${after}}`;
      return Buffer.from(list ? `[${before},${one}]` : one);
    });
  let shownOnes = 0;
  await fc.assert(
    fc.property(body, body, async (payload, repaired) => {
      const shown = await showEntry(redaction, entryOf(payload, repaired));
      assert.doesNotMatch(JSON.stringify(shown), /S3CRET/);
      if (shown.body?.payload.kind === "text") shownOnes++;
    }),
    { numRuns: 300 },
  );
  assert.ok(shownOnes > 100, `${shownOnes} shown`);
});

test("the difference says that redacted parts are not compared", async () => {
  const shown = await showEntry(redaction, entryOf(Buffer.from('{"secret":1}'), Buffer.from('{"secret":2}')));
  assert.match(shown.repaired?.diff ?? "", /Redacted parts are not compared/);
  const whole = await showEntry(redaction, entryOf(Buffer.from("one"), Buffer.from('{"secret":2}')));
  assert.equal(whole.repaired?.diff, "The payloads are redacted.");
});
