// A message that was claimed, and whose handler did not run to its end, leaves nothing behind.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type Message } from "../../../src/index.ts";
import { message, recordEffect, testInbox } from "../support.ts";

const validate = (value: unknown) => (value === 0 ? { issues: [{ message: "zero" }] } : { value });
const payloadSchema = { "~standard": { version: 1, vendor: "test", validate } } as never;

test("a message that does not fit the schema goes to quarantine, and does not count as applied", async (t) => {
  const { inbox, effects, quarantined } = await testInbox(t, { validate: payloadSchema });
  const { outcome } = await inbox.process(message("unfit", { payload: "0" }), recordEffect);
  assert.equal(outcome, "rejected");
  assert.deepEqual(
    (await quarantined()).map(({ message_id }) => message_id),
    ["unfit"],
  );
  assert.deepEqual(await effects(), {});
});

test("a message that leaves a shared transaction and then fails leaves no effect", async (t) => {
  const { inbox, pool } = await testInbox(t, { transactions: "auto", lanes: 1, retry: { maxAttempts: 1 } });
  const messages = Array.from({ length: 61 }, (_, n) => message(`m${n}`, { key: "k" }));
  const record = ({ id }: Message) => sql`insert into applied (message_id) values (${id})`;
  const outcomes = await inbox.processBatch(messages, (given, { outbox }) => {
    if (given.id !== "m60") return record(given);
    outbox.send({ destination: "mail", json: {} });
    return Promise.reject(new Error("after the effect"));
  });
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    [...Array<string>(60).fill("applied"), "rejected"],
  );
  assert.deepEqual((await pool.query("select from waiting where queue = '>mail'")).rows, []);
});
