import assert from "node:assert/strict";
import { test } from "node:test";
import { postgres, type MessageHandler } from "../../../src/index.ts";
import { testPool } from "../../support/postgres.ts";
import { gate, testInbox } from "../support.ts";
import type { TestRoute } from "../../support/route.ts";

const keyed = (id: string, key: string) => ({ producer: "shop", id, key, payload: "{}" });

/** Makes a handler that keeps the message `holder` until it is released, and notes the ids of the others. */
function holding() {
  const [begun, released] = [gate(), gate()];
  const others: string[] = [];
  const handler: MessageHandler = ({ id }) =>
    id === "holder" ? (begun.open(), released.opened) : void others.push(id);
  async function hold(inbox: TestRoute, beginUntil?: AbortSignal) {
    const done = inbox.processBatch([keyed("holder", "k")], handler, { beginUntil });
    await begun.opened;
    return () => (released.open(), done);
  }
  return { handler, others, hold };
}

for (const waitsFor of ["a key in this process", "a key in another process", "a lane", "a connection"]) {
  test(`a message that waits too long for ${waitsFor} gets busy, can be stored, and never runs`, async (t) => {
    // The message that gave up may still claim its id for a moment, and storing must outwait that.
    const { schema, inboxWith } = await testInbox(t, { limits: { claimLockTimeoutMs: 10_000 } });
    const pool = await testPool(t, { schema, max: 3 });
    const inbox = inboxWith({ store: postgres(pool, { schema }), lanes: waitsFor === "a lane" ? 1 : 2 });
    const { handler, others, hold } = holding();
    const release = await hold(waitsFor === "a key in another process" ? inboxWith({}) : inbox);
    const clients = waitsFor === "a connection" ? [await pool.connect(), await pool.connect()] : [];
    const message = keyed("late", waitsFor.startsWith("a key") ? "k" : "other");
    const [answer] = await inbox.processBatch([message], handler, { beginUntil: AbortSignal.timeout(200) });
    assert.deepEqual([answer?.outcome, answer?.settle], ["busy", "retry"]);
    const stored = inbox.accept(message);
    for (const client of clients) client.release();
    assert.equal((await stored).outcome, "stored");
    await release();
    await inbox.processBatch([keyed("behind it", message.key)], handler);
    assert.deepEqual(others, ["behind it"]);
  });
}

test("a handler that has begun runs on, and only the copy that waits for it gets busy", async (t) => {
  const { inbox } = await testInbox(t);
  const overdue = new AbortController();
  const { signal } = overdue;
  const { handler, hold } = holding();
  const release = await hold(inbox, signal);
  setTimeout(() => overdue.abort(), 200);
  assert.equal((await inbox.process(keyed("holder", "k"), handler, { beginUntil: signal })).outcome, "busy");
  assert.equal((await release())[0]?.outcome, "applied");
});
