import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { defineConsumer } from "../../src/index.ts";
import { again } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";
import { effect, until } from "./support.ts";

/** A destination has asked for an hour's pause, a second effect waits, and nobody can read the pause until `unlock`. */
async function pausedAndLocked(t: TestContext) {
  const place = await testOutbox(t);
  const calls: string[] = [];
  const anHour = again("429", { fault: "destination", pauseMs: 3_600_000 });
  const { logger, logged } = keepLog();
  const destinations = { there: ({ id }: Effect) => (calls.push(id), anHour) };
  const newRelay = () => createRelay({ producer: "orders", store: place.store, destinations, logger });
  const { pool, schema } = place;
  const scheduledCall = (timeLimitMs: number) =>
    defineConsumer({ name: "orders", pool, schema, destinations, logger }).runDue({ timeLimitMs });
  const request = (id: string) => place.commit((client) => place.outbox.sendAll(client, [effect(id)]));
  const isAny = async (sql: string) => (await place.pool.query(sql)).rowCount! > 0;
  await request("first");
  await scheduledCall(60_000);
  await until(() => isAny("select from breaker where name = 'asked'"));
  await request("second");
  const locker = await place.pool.connect();
  await locker.query("begin; lock table breaker");
  return {
    calls,
    logged,
    newRelay,
    scheduledCall,
    /** Waits until a statement waits for the lock, and selects this of it. */
    readerWaits: (selected = "pid") =>
      until(() =>
        isAny(`select ${selected} from pg_locks where relation = 'breaker'::regclass and not granted
                  and database = (select oid from pg_database where datname = current_database())`),
      ),
    unlock: () => locker.query("rollback").finally(() => locker.release()),
  };
}

test("a new relay sends nothing until it has read the stored pause, however long that takes", async (t) => {
  const { calls, scheduledCall, readerWaits, unlock } = await pausedAndLocked(t);
  const called = scheduledCall(60_000);
  await readerWaits();
  await sleep(3_000);
  await unlock();
  assert.ok((await called).nextDueInMs! > 200_000);
  assert.deepEqual(calls, ["first"]);
});

for (const end of ["pg_cancel_backend", "pg_terminate_backend"])
  test(`a new relay reads the stored pause again after ${end}`, async (t) => {
    const { calls, logged, newRelay, readerWaits, unlock } = await pausedAndLocked(t);
    const relay = newRelay();
    await relay.start();
    try {
      await readerWaits(`${end}(pid)`);
      await sleep(4_000);
    } finally {
      await unlock();
    }
    await until(() => relay.health()["there"]?.state === "paused").finally(() => relay.stop());
    assert.deepEqual(calls, ["first"]);
    assert.equal(
      logged.filter((line) => /The relay waits for it|A statement of the relay/.test(line)).length,
      1,
    );
  });

test("a scheduled call ends although the stored pause cannot be read", async (t) => {
  const { calls, scheduledCall, unlock } = await pausedAndLocked(t);
  await scheduledCall(4_000).finally(unlock);
  assert.deepEqual(calls, ["first"]);
});
