// Rule: time alone never causes a repeat.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { again, createAdmin, defineConsumer, sent, type EffectInput } from "../../src/index.ts";
import {
  httpDestination,
  inboxDestination,
  webhookDestination,
  type Answer,
  type Destination,
} from "../../src/relay.ts";
import { shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { effect, openDestination, takeEffects } from "./support.ts";

const hourMs = 3_600_000;
const hours = 60;
const forgotten = /may have arrived\. .* forgotten its idempotency key/;
const ann = { by: "ann", why: "it did not arrive" };
const there = { destination: "there" };
const unclear = (): Answer => again("timeout", { ambiguous: true, afterMs: hourMs });
const notArrived = (): Answer => again("busy", { afterMs: hourMs });

/** A consumer that has requested a charge. */
async function charging(t: TestContext, options: Destination = {}, more: Partial<EffectInput> = {}) {
  const { pool, closing, ...place } = await shop(t);
  let calls: string[] = [];
  let answer: () => Answer = sent;
  const via = (): Destination =>
    options.deliverBatch
      ? { ...options, deliverBatch: async (all) => all.map(({ id }) => (calls.push(id), answer())) }
      : { ...options, deliver: async ({ id }) => (calls.push(id), answer()) };
  const consumer = closing(
    defineConsumer({ ...place.options, destinations: { there: { via, history: "90d" } } }),
  );
  const store = await consumer.store();
  const admin = createAdmin({ store });
  const send = (id: string, rest = {}) =>
    inTransaction(pool, (tx) => consumer.outbox.send(tx, { ...effect(id, rest), destination: "there" }));
  await send("charge", more);

  async function pass(minutes: number): Promise<void> {
    const back = (...columns: string[]) =>
      columns.map((one) => `${one} = ${one} - interval '${minutes} minutes'`).join();
    await pool.query(`
      update inbox.attempt set ${back("at")};
      update inbox.quarantine set ${back("decided_at")};
      update inbox.waiting set ${back("stored_at", "expires_at")};
      update inbox.slot set ${back("taken_at", "first_taken_at", "leased_until")}`);
    await admin.retryNow(there);
  }

  return {
    consumer,
    pass,
    pool,
    store,
    admin,
    send,
    /** Runs the relay so many minutes later, and returns the ids that the provider got. */
    async runAfter(minutes: number, given: () => Answer = sent): Promise<readonly string[]> {
      await pass(minutes);
      [calls, answer] = [[], given];
      await consumer.runDue({ timeLimitMs: 120_000 });
      return calls;
    },
    errors: async () => (await admin.listQuarantine()).map(({ error }) => error).join(),
    retry: () => admin.decideMany("retry", there, { ...ann, notArrived: true, expected: 1 }),
  };
}

test("an effect that may have arrived is repeated for 50 minutes, and then only after a decision", async (t) => {
  const { runAfter, errors, retry, send } = await charging(t, {}, { key: "card" });
  await send("next", { key: "card" });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(45, notArrived), ["charge"]);
  assert.deepEqual(await runAfter(6), []);
  assert.match(await errors(), forgotten);
  await retry();
  assert.deepEqual(await runAfter(48 * hours, unclear), ["charge"]);
  assert.deepEqual(await runAfter(51), []);
  await retry();
  assert.deepEqual(await runAfter(0), ["charge", "next"]);
});

test("attempts that certainly have not arrived do not start the time", async (t) => {
  const { runAfter } = await charging(t, { retry: { idempotencyWindowMs: hourMs } });
  assert.deepEqual(await runAfter(48 * hours, notArrived), ["charge"]);
  assert.deepEqual(await runAfter(48 * hours, unclear), ["charge"]);
  assert.deepEqual(await runAfter(55), ["charge"]);
});

test("a retry from quarantine within a window does not extend it", async (t) => {
  const { runAfter, retry, errors } = await charging(t, { retry: { maxAttempts: 1 } });
  for (const window of ["first", "second"]) {
    assert.deepEqual(await runAfter(0, unclear), ["charge"], window);
    assert.deepEqual(await runAfter(10), []);
    await retry();
    assert.deepEqual(await runAfter(41), [], window);
    assert.match(await errors(), forgotten);
    await retry();
  }
});

for (const [minutes, calls] of [
  [45, ["charge"]],
  [51, []],
] as const)
  test(`a relay's death starts the time, however long the effect has waited: ${minutes} minutes later`, async (t) => {
    const { runAfter, errors, store, pass } = await charging(t);
    await openDestination(store);
    await pass(5 * hours);
    assert.equal((await takeEffects(store)).length, 1);
    assert.deepEqual(await runAfter(minutes), calls);
    assert.equal(forgotten.test(await errors()), calls.length === 0);
  });

for (const ids of ["kept", "deleted"])
  test(`a renewal does not repeat an effect that may have arrived long ago, with its id ${ids}`, async (t) => {
    const { runAfter, errors, admin, pool, retry } = await charging(t, {}, { lifetimeMs: hourMs / 2 });
    assert.deepEqual(await runAfter(0, unclear), ["charge"]);
    assert.deepEqual(await runAfter(51), []);
    if (ids === "deleted") await pool.query("delete from inbox.attempt; delete from inbox.effect");
    await admin.resend(there, ann, { renewForMs: hourMs, atMost: 1 });
    assert.deepEqual(await runAfter(0), []);
    assert.match(await errors(), forgotten);
    await retry();
    assert.deepEqual(await runAfter(0), ["charge"]);
  });

const deliverBatch = () => Promise.resolve([]);
const threeDays = { maxElapsedMs: 72 * hourMs };
const windows: [name: string, Destination, minutes: number, isFromBeforeUpgrade?: true][] = [
  ["httpDestination", httpDestination({ url: "http://127.0.0.1" }), 50],
  ["a longer maxElapsedMs", { retry: threeDays }, 50],
  ["a shorter maxElapsedMs", { retry: { maxElapsedMs: hourMs / 2 } }, 30],
  ["idempotencyWindowMs", { retry: { idempotencyWindowMs: 48 * hourMs } }, 48 * hours],
  ["deliverBatch", { deliverBatch }, 23 * hours],
  ["deliverBatch and maxElapsedMs", { deliverBatch, retry: threeDays }, 72 * hours],
  ["webhookDestination", webhookDestination({ endpoint: () => undefined }), 72 * hours],
  ["an attempt before the upgrade", {}, 23 * hours, true],
  ["such an attempt and maxElapsedMs", { retry: threeDays }, 72 * hours, true],
  ["such an attempt and idempotencyWindowMs", { retry: { idempotencyWindowMs: hourMs } }, 60, true],
];
for (const [name, options, minutes, isFromBeforeUpgrade] of windows)
  test(`with ${name}, repeats end after ${minutes} minutes`, async (t) => {
    const { runAfter, errors, pool } = await charging(t, options);
    assert.deepEqual(await runAfter(0, unclear), ["charge"]);
    if (isFromBeforeUpgrade) await pool.query("update inbox.attempt set predates_window = true");
    assert.deepEqual(await runAfter(minutes - 5, unclear), ["charge"]);
    assert.deepEqual(await runAfter(6), []);
    assert.match(await errors(), /may have arrived/);
  });

test("with a window of 0, an effect that may have arrived is never repeated", async (t) => {
  const { runAfter, retry } = await charging(t, { retry: { idempotencyWindowMs: 0 } });
  assert.deepEqual(await runAfter(0, notArrived), ["charge"]);
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(0), []);
  await retry();
  assert.deepEqual(await runAfter(0), ["charge"]);
});

test("another inbox has no such limit", async (t) => {
  const { retry } = inboxDestination({
    store: (await shop(t)).store,
    consumer: "ledger",
    retry: { delayMs: 5 },
  });
  const { runAfter } = await charging(t, { retry });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(240 * hours), ["charge"]);
});

const asksForWindow = { code: "invalid-option", message: /"there".*retry: \{ idempotencyWindowMs: / };
const hourly = { delayMs: hourMs, maxDelayMs: hourMs };

test("a service does not start if its delays leave no repeat within the 50 minutes", async (t) => {
  const { consumer } = await charging(t, { retry: hourly });
  await assert.rejects(consumer.start(), asksForWindow);
});

const schedules: [Destination, everyMs: number, isRefused: boolean][] = [
  [{}, hourMs, true],
  [{ retry: { delayMs: 0 } }, hourMs, true],
  [{ retry: { delayMs: 0.6 * hourMs, maxDelayMs: hourMs } }, hourMs / 2, true],
  [{}, hourMs / 2, false],
  [{ retry: { delayMs: hourMs } }, 60_000, false],
  [{ retry: { maxDelayMs: 6 * hourMs } }, 60_000, false],
  [{ retry: { ...hourly, idempotencyWindowMs: 0 } }, hourMs, false],
  [{ retry: { maxAttempts: 1 } }, hourMs, false],
  [{ retry: { maxElapsedMs: hourMs / 2 } }, hourMs, false],
  [{ deliverBatch, retry: hourly }, hourMs, false],
];
for (const [options, everyMs, isRefused] of schedules)
  test(`runDue every ${everyMs} ms ${isRefused ? "refuses" : "serves"} ${JSON.stringify(options)}`, async (t) => {
    const { consumer } = await charging(t, options);
    const call = consumer.runDue({ timeLimitMs: 120_000, everyMs });
    if (isRefused) await assert.rejects(call, asksForWindow);
    else assert.equal((await call).effects.sent, 1);
  });
