import assert from "node:assert/strict";
import test from "node:test";
import type { MessageHandler } from "../../../src/index.ts";
import { testInbox } from "../support.ts";

const parts = { producer: "shop", id: "1" };
const echo: MessageHandler = (message) => ({ text: message.text() });

test("a message with json is the same as one with that JSON as its payload", async (t) => {
  const { inbox } = await testInbox(t);
  const first = await inbox.process({ ...parts, json: { cents: 5 } }, echo);
  assert.deepEqual(first.result, { text: '{"cents":5}' });
  assert.equal((await inbox.process({ ...parts, payload: '{"cents":5}' }, echo)).outcome, "duplicate");
  assert.equal((await inbox.accept({ ...parts, json: { cents: 5 } })).outcome, "duplicate");
  assert.equal((await inbox.processBatch([{ ...parts, json: { cents: 6 } }], echo))[0]!.outcome, "conflict");
  assert.deepEqual((await inbox.process({ ...parts, id: "2", json: null }, echo)).result, { text: "null" });
});

test("json that JSON cannot hold is refused, and claims nothing", async (t) => {
  const { inbox } = await testInbox(t);
  await assert.rejects(inbox.process({ ...parts, json: { cents: Number.NaN } }, echo), {
    code: "invalid-option",
    message: /cannot be written as JSON.*\/cents/,
  });
  assert.equal((await inbox.process({ ...parts, json: {} }, echo)).outcome, "applied");
});

test("a message with a payload keeps it, whatever else its object has", async (t) => {
  const { inbox } = await testInbox(t);
  const { result } = await inbox.process({ ...parts, payload: "bytes", json: () => undefined }, echo);
  assert.deepEqual(result, { text: "bytes" });
});
