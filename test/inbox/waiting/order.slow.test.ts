import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, PermanentError, retryIn, type MessageHandler } from "../../../src/index.ts";
import { inTime } from "../../support/wait.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { effectsInOrder, listSource, pendingStates, until, type ListSource } from "./support.ts";

/** Fails so many times for each of these messages, then does as `recordEffect`. */
function failing(times: Readonly<Record<string, number>>): MessageHandler {
  const left = new Map(Object.entries(times));
  return async (received, context) => {
    await recordEffect(received, context);
    const more = left.get(received.id) ?? 0;
    left.set(received.id, more - 1);
    if (more > 0) throw new Error(`${received.id} is not ready`);
  };
}

/** Puts off the retries of `id` until the source has settled `count` deliveries, so that no delay must outlast the other messages. */
function retriedLast(
  handler: MessageHandler,
  { id, source, count }: { readonly id: string; readonly source: ListSource; readonly count: number },
): MessageHandler {
  return (received, context) => {
    const isRetry = received.id === id && source.settlements.some(([settled]) => settled === id);
    return isRetry && source.settlements.length < count ? retryIn(20) : handler(received, context);
  };
}

const keyed = (ids: readonly string[]) => ids.map((id) => message(id, { key: id.slice(0, 1) }));

test("park-key: later messages of a failed one's key follow it in order, other keys do not wait", async (t) => {
  const { inbox, pool } = await testInbox(t, { lanes: 2, retry: { delayMs: 100 } });
  const source = listSource(keyed(["a1", "a2", "b1", "a3", "b2", "c1", "a4", "b3"]));
  await using run = inbox.run(source, retriedLast(failing({ a1: 2, a3: 1 }), { id: "a1", source, count: 8 }));
  const { outcomes, pending } = await inTime("the other keys go on", run.finished);
  const order = await effectsInOrder(pool);
  for (const key of ["a", "b", "c"]) {
    const own = order.filter((id) => id.startsWith(key));
    assert.deepEqual(own, [...own].sort(), order.join(" "));
  }
  assert.equal(order.length, 8);
  assert.ok(order.indexOf("b3") < order.indexOf("a1"), order.join(" "));
  assert.deepEqual([outcomes.applied, outcomes.stored], [4, 4]);
  assert.deepEqual([pending.stored, pending.outcomes.applied], [4, 4]);
  assert.deepEqual(await pendingStates(pool), {});
  assert.ok(source.settlements.every(([, { kind }]) => kind === "ack"));
  // Whoever looks next finds the key free.
  await using _worker = inbox.work(recordEffect);
  await until(pool, "not exists (select from parked_key)");
});

test("a tenant's bad message keeps no other tenant waiting that uses the same key", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const handler: MessageHandler = (received, context) => {
    if (received.text() === "bad") throw new PermanentError("no such product");
    return recordEffect(received, context);
  };
  const of = (tenant: string, id: string, payload = "good") =>
    message(id, { tenant, key: "customer-1", payload });
  await using _worker = inbox.work(handler);
  await inbox.accept(of("mallory", "m1", "bad"));
  await until(pool, "exists (select from parked_key)");
  await inbox.accept([of("mallory", "m2"), of("alice", "a1"), of("alice", "a2")]);
  await until(pool, "(select count(*) from applied) = 2");
  const run = inbox.run(listSource([of("bob", "b1"), of("mallory", "m3"), of("bob", "b2")]), handler);
  const { outcomes } = await run.finished;
  assert.deepEqual([outcomes.applied, outcomes.stored], [2, 1]);
  assert.deepEqual(await effectsInOrder(pool), ["a1", "a2", "b1", "b2"]);
  assert.deepEqual(await pendingStates(pool), { m2: "behind", m3: "behind" });
  const [waiting] = await createAdmin({ store }).explain({ id: "m2", consumer: "accounting" });
  assert.deepEqual([waiting?.waitsFor, waiting?.waiting?.headId], ["decision", "m1"]);
});

test("park-key: after quarantine the key waits for the decision, and a run ends without it", async (t) => {
  const { inbox, pool, quarantined } = await testInbox(t, { retry: { delayMs: 1, maxAttempts: 2 } });
  const source = listSource(keyed(["a1", "a2", "b1", "a3"]));
  await inbox.run(source, failing({ a1: 9 })).finished;
  assert.deepEqual(await effectsInOrder(pool), ["b1"]);
  assert.deepEqual(await pendingStates(pool), { a2: "behind", a3: "behind" });
  assert.deepEqual(
    (await quarantined()).map(({ code, attempts }) => [code, attempts]),
    [["attempts-exhausted", 2]],
  );
  // What comes for the key meanwhile goes behind them, wherever it comes.
  assert.equal((await inbox.process(message("a4", { key: "a" }), recordEffect)).waitsFor, "key");
  assert.equal((await inbox.accept(message("a5", { key: "a" }))).waitsFor, "worker");
  await inbox.work(recordEffect, { untilDrained: true }).finished;
  assert.deepEqual(await effectsInOrder(pool), ["b1"]);
  assert.deepEqual(await pendingStates(pool), { a2: "behind", a3: "behind", a4: "behind", a5: "behind" });
});

test("block: the lane waits with the message, and nothing of its key goes to pending", async (t) => {
  const { inbox, pool } = await testInbox(t, { order: "block", retry: { delayMs: 20 } });
  const { outcomes } = await inbox.run(listSource(keyed(["a1", "a2", "b1", "a3"])), failing({ a1: 2, a3: 1 }))
    .finished;
  const order = await effectsInOrder(pool);
  assert.deepEqual(
    order.filter((id) => id !== "b1"),
    ["a1", "a2", "a3"],
  );
  assert.deepEqual([outcomes.applied, outcomes.stored], [4, 0]);
});

test("skip: a failed message lets the others of its key go on", async (t) => {
  const { inbox, pool } = await testInbox(t, { order: "skip", retry: { delayMs: 1_000 } });
  await inbox.run(listSource(keyed(["a1", "a2", "a3"])), failing({ a1: 2 })).finished;
  assert.deepEqual(await effectsInOrder(pool), ["a2", "a3", "a1"]);
});

test("messages without a key wait for nobody", async (t) => {
  const { inbox, pool } = await testInbox(t);
  const source = listSource(["m1", "m2", "m3"].map((id) => message(id)));
  await using run = inbox.run(source, retriedLast(failing({ m1: 1 }), { id: "m1", source, count: 3 }));
  await inTime("the other messages go on", run.finished);
  const order = await effectsInOrder(pool);
  assert.deepEqual([order.at(-1), order.length], ["m1", 3]);
});
