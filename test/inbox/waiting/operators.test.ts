import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { createAdmin } from "../../../src/operate/admin.ts";
import { accept } from "../../../src/store/queue/accept.ts";
import { putOffMessage, type PutOff } from "../../../src/store/queue/put-off.ts";
import { openSlots } from "../../../src/store/queue/slots.ts";
import { take } from "../../../src/store/queue/take.ts";
import type { Store } from "../../../src/store/store.ts";
import { consumer, storedMessage, testStore } from "../../operate/quarantine/support.ts";

const name = { consumer, handlerVersion: "3" };

/** A message whose attempt failed, to run again in an hour. */
const putOff = (store: Store, id: string, more: Partial<PutOff> = {}) =>
  putOffMessage(store, name, {
    message: storedMessage(id, { key: id }),
    deferrals: 0,
    ...{ code: "handler-failed", error: `no account ${id}`, counts: true, park: false },
    delayAfter: () => 3_600_000,
    ...more,
  });

test("lists what waits in its order, by page and by filter", async (t) => {
  const { store } = await testStore(t);
  const admin = createAdmin({ store });
  await accept(store, name, 100, [storedMessage("a", { type: "order" }), storedMessage("b")]);
  await putOff(store, "c");
  const ids = async (options: Parameters<typeof admin.listWaiting>[0]): Promise<string[]> =>
    (await admin.listWaiting(options)).map(({ messageId }) => messageId);
  assert.deepEqual(await ids({}), ["a", "b", "c"]);
  const [first] = await admin.listWaiting({ limit: 1 });
  assert.deepEqual(await ids({ after: first!.position }), ["b", "c"]);
  assert.deepEqual(await ids({ after: "not a number" }), []);
  assert.deepEqual(await ids({ state: "scheduled" }), ["c"]);
  assert.deepEqual(await ids({ type: "order" }), ["a"]);
  assert.deepEqual(await ids({ key: "c", code: "handler-failed", consumer, producer: "shop" }), ["c"]);
  assert.deepEqual(await ids({ consumer: "another" }), []);
  assert.deepEqual(await ids({ destination: consumer }), []);
  assert.deepEqual(await ids({ messageId: "\0" }), []);
  assert.equal(await admin.countWaiting({ state: "ready" }), 2);
  const [row] = await admin.listWaiting({ state: "scheduled" });
  assert.deepEqual([row?.attempts, row?.error, row?.payloadBytes], [1, "no account c", 10]);
  assert.ok(row!.dueAt! > row!.storedAt);
});

test("a scheduled message can run now, once; a message that is not scheduled is left alone", async (t) => {
  const { store } = await testStore(t);
  const { retryNow } = createAdmin({ store });
  await openSlots(store, [consumer]);
  const request = {
    ...{ workerId: randomUUID(), leaseMs: 60_000, maxSlots: 64, maxMessages: 100, maxBytes: 1e9, done: [] },
  };
  const taken = async (): Promise<string[]> =>
    (await take(store, consumer, request)).messages.map(({ id }) => id);
  for (const id of ["a", "b", "c"]) await putOff(store, id);
  await accept(store, name, 100, [storedMessage("ready")]);
  assert.deepEqual(await taken(), ["ready"]);
  assert.equal(await retryNow({ messageId: "b" }), 1);
  assert.equal(await retryNow({ messageId: "b" }), 0);
  assert.equal(await retryNow({ messageId: "ready" }), 0);
  assert.deepEqual(await taken(), ["b"]);
  assert.equal(await retryNow({ consumer: "another" }), 0);
  assert.equal(await retryNow({ consumer }), 2);
  assert.deepEqual((await taken()).sort(), ["a", "c"]);
  const rows = await createAdmin({ store }).listWaiting();
  assert.deepEqual(
    rows.map(({ attempts }) => attempts),
    [1, 1, 1, 0],
    "the attempts still count",
  );
});

test("a message that a worker has in hand is left alone, and not waited for", async (t) => {
  const { store, pool } = await testStore(t);
  const { retryNow } = createAdmin({ store });
  for (const id of ["a", "b"]) await putOff(store, id);
  const worker = await pool.connect();
  try {
    await worker.query("begin");
    await worker.query("select from waiting where message_id = 'a' for update");
    assert.equal(await retryNow({}), 1);
    await worker.query("rollback");
  } finally {
    worker.release();
  }
  assert.equal(await retryNow({}), 1);
});
