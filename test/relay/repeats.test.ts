// Rule: time alone never causes a repeat.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { again, createAdmin, defineConsumer, sent, type EffectInput } from "../../src/index.ts";
import { inboxDestination, type Answer, type Destination } from "../../src/relay.ts";
import { shop } from "../consumer/support.ts";
import { inTransaction } from "../outbox/support.ts";
import { effect, openDestination, takeEffects } from "./support.ts";

const hourMs = 3_600_000;
const ann = { by: "ann", why: "it did not arrive" };
const there = { destination: "there" };
const unclear = (): Answer => again("timeout", { ambiguous: true, afterMs: hourMs });
const notArrived = (): Answer => again("busy", { afterMs: hourMs });

/** A consumer that has requested a charge. */
async function charging(t: TestContext, options: Destination = {}, more: Partial<EffectInput> = {}) {
  const { pool, closing, ...place } = await shop(t);
  let calls: string[] = [];
  let answer: () => Answer = sent;
  const via = (): Destination => ({ ...options, deliver: async ({ id }) => (calls.push(id), answer()) });
  const consumer = closing(
    defineConsumer({ ...place.options, destinations: { there: { via, history: "90d" } } }),
  );
  const store = await consumer.store();
  const admin = createAdmin({ store });
  const send = (id: string, rest = {}) =>
    inTransaction(pool, (tx) => consumer.outbox.send(tx, { ...effect(id, rest), destination: "there" }));
  await send("charge", more);

  async function pass(hours: number): Promise<void> {
    const back = (...columns: string[]) =>
      columns.map((one) => `${one} = ${one} - interval '${hours} hours'`).join();
    await pool.query(`
      update inbox.attempt set ${back("at")};
      update inbox.quarantine set ${back("decided_at")};
      update inbox.waiting set ${back("stored_at", "expires_at")}`);
    await admin.retryNow(there);
  }

  return {
    pool,
    store,
    admin,
    send,
    /** Runs the relay so many hours later, and returns the ids that the provider got. */
    async runAfter(hours: number, given: () => Answer = sent): Promise<readonly string[]> {
      await pass(hours);
      [calls, answer] = [[], given];
      await consumer.runDue({ timeLimitMs: 120_000 });
      return calls;
    },
    errors: async () => (await admin.listQuarantine()).map(({ error }) => error).join(),
    retry: () => admin.decideMany("retry", there, { ...ann, expected: 1 }),
  };
}

test("an effect that may have arrived is repeated for 23 hours, and then only after a decision", async (t) => {
  const { runAfter, errors, retry, send } = await charging(t, {}, { key: "card" });
  await send("next", { key: "card" });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(22, notArrived), ["charge"]);
  assert.deepEqual(await runAfter(2), []);
  assert.match(await errors(), /may have arrived\. That was over 23 hours ago/);
  await retry();
  assert.deepEqual(await runAfter(48, unclear), ["charge"]);
  assert.deepEqual(await runAfter(24), []);
  await retry();
  assert.deepEqual(await runAfter(0), ["charge", "next"]);
});

test("attempts that certainly have not arrived do not start the time", async (t) => {
  const { runAfter } = await charging(t);
  assert.deepEqual(await runAfter(48, notArrived), ["charge"]);
  assert.deepEqual(await runAfter(48, unclear), ["charge"]);
  assert.deepEqual(await runAfter(22), ["charge"]);
});

test("a retry from quarantine within the 23 hours does not extend them", async (t) => {
  const { runAfter, retry, errors } = await charging(t, { retry: { maxAttempts: 1 } });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(2), []);
  await retry();
  assert.deepEqual(await runAfter(22), []);
  assert.match(await errors(), /23 hours/);
});

test("a relay's death starts the time", async (t) => {
  const { runAfter, errors, store, pool } = await charging(t);
  await openDestination(store);
  assert.equal((await takeEffects(store)).length, 1);
  await pool.query(
    "update inbox.slot set leased_until = now() - interval '1 second' where leased_until is not null",
  );
  assert.deepEqual(await runAfter(24), []);
  assert.match(await errors(), /23 hours/);
});

for (const ids of ["kept", "deleted"])
  test(`a renewal does not repeat an effect that may have arrived long ago, with its id ${ids}`, async (t) => {
    const { runAfter, errors, admin, pool, retry } = await charging(t, {}, { lifetimeMs: 2 * hourMs });
    assert.deepEqual(await runAfter(0, unclear), ["charge"]);
    assert.deepEqual(await runAfter(24), []);
    if (ids === "deleted") await pool.query("delete from inbox.attempt; delete from inbox.effect");
    await admin.resend(there, ann, { renewForMs: hourMs, atMost: 1 });
    assert.deepEqual(await runAfter(0), []);
    assert.match(await errors(), /23 hours/);
    await retry();
    assert.deepEqual(await runAfter(0), ["charge"]);
  });

test("a stated maxElapsedMs replaces the limit", async (t) => {
  const { runAfter, errors } = await charging(t, { retry: { maxElapsedMs: 72 * hourMs } });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(48, unclear), ["charge"]);
  assert.deepEqual(await runAfter(25), []);
  assert.match(await errors(), /maxElapsedMs/);
});

test("another inbox has no such limit", async (t) => {
  const { retry } = inboxDestination({
    store: (await shop(t)).store,
    consumer: "ledger",
    retry: { delayMs: 5 },
  });
  const { runAfter } = await charging(t, { retry });
  assert.deepEqual(await runAfter(0, unclear), ["charge"]);
  assert.deepEqual(await runAfter(240), ["charge"]);
});
