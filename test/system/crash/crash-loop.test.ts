import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { ignore } from "../../../src/errors.ts";
import { until } from "../../support/wait.ts";
import { crashTest, type Consumer, type CrashTest } from "./support.ts";
import { effectsByKey, nobodySeemsAlive } from "./workers.ts";

const leaseMs = 300;

describe("a message that kills its process", { concurrency: 2 }, () => {
  for (const by of ["SIGKILL", "abort"] as const) {
    test(`is put into quarantine after two deaths by ${by}, and its neighbours are applied once and not counted`, async (t) => {
      const test = await crashTest(t);
      const { publish, broker, effects, attempts, quarantined, pool } = test;
      const ids = Array.from({ length: 30 }, (_, i) => (i === 12 ? "poison" : `m${i}`));
      publish(ids.map((id, i) => ({ id, amount: 1, key: `k${i % 5}` })));
      const start = (): Consumer =>
        test.start({
          poison: { id: "poison", by },
          run: { workerLeaseMs: leaseMs },
          inbox: { lanes: 4, maxCrashes: 2 },
        });

      const { deaths, last } = await runUntilDrained(test, start, async () => {
        const { rows } = await pool.query<{ message_id: string }>("select message_id from applied");
        assert.ok(!rows.some((row) => row.message_id === "poison"));
      });

      // The later ones of its own key wait for its decision.
      const followers = ["m17", "m22", "m27"];
      const neighbours = ids.filter((id) => id !== "poison" && !followers.includes(id));
      assert.deepEqual(await effects(), Object.fromEntries(neighbours.map((id) => [id, 1])));
      const waiting = await pool.query<{ id: string }>(
        "select message_id as id from pending where state = 'behind' order by position",
      );
      assert.deepEqual(
        waiting.rows.map(({ id }) => id),
        followers,
      );
      assert.deepEqual(await attempts(), {});
      assert.deepEqual(await quarantined(), ["poison: crashed, 2, 1"]);
      assert.ok(last.outcomes.includes("poison: rejected"));
      // Two deaths show that there is reason for care. The third one ends a group, and two are allowed alone.
      assert.equal(deaths, 5);
      await test.until("not exists (select from worker where suspects <> '{}')");
      assert.equal(broker.counts().inHand, 0);
    });
  }

  test("is put into quarantine although a day passes after each death", async (t) => {
    const test = await crashTest(t);
    test.publish([{ id: "poison", amount: 1 }]);
    const start = (): Consumer =>
      test.start({
        poison: { id: "poison", by: "SIGKILL" },
        run: { workerLeaseMs: leaseMs },
        inbox: { maxCrashes: 2 },
      });
    const { deaths } = await runUntilDrained(test, start, async () => {
      await test.until(nobodySeemsAlive);
      await test.pool.query("update worker set lease_until = lease_until - interval '1 day'");
    });
    assert.deepEqual([deaths, await test.quarantined()], [4, ["poison: crashed, 2, 1"]]);
  });

  test("leaves no mark on messages that were applied, with other suspects and new messages in other lanes", async (t) => {
    const test = await crashTest(t);
    const { publish, broker, effects, quarantined, pool, until } = test;
    const bodies = (name: string, count: number, poisonAt: number) =>
      Array.from({ length: count }, (_, i) => ({
        id: i === poisonAt ? `poison-${name}` : `${name}${i}`,
        amount: 1,
        key: `${name}${i % 16}`,
      }));
    const start = (): Consumer =>
      test.start({
        poison: { id: "poison", by: "SIGKILL" },
        run: { workerLeaseMs: leaseMs },
        inbox: { lanes: 4, maxCrashes: 2 },
      });
    // A first death, so that everything that was handed over before is handled with care.
    publish([{ id: "poison-first", amount: 1 }]);
    await start().killed();
    await until(nobodySeemsAlive);
    publish(bodies("old", 24, 11), { redelivered: true });
    publish(bodies("new", 24, 11));

    const marks: string[][] = [];
    await runUntilDrained(test, start, async () => {
      const { rows } = await pool.query<{ id: string }>(
        `select distinct coalesce(e.message_id, 'a poison') as id
           from worker w cross join unnest(w.suspects) as s (digest)
           left join message m using (digest) left join applied e using (message_id)`,
      );
      marks.push(rows.map(({ id }) => id));
    });

    assert.ok(marks.length >= 4, `${marks.length} deaths`);
    for (const left of marks)
      assert.ok(
        left.every((id) => id === "a poison"),
        `marks of ${left.join(", ")}`,
      );
    const applied = await effects();
    assert.equal(Object.keys(applied).length, 46);
    assert.ok(Object.values(applied).every((times) => times === 1));
    assert.deepEqual(
      (await quarantined()).map((entry) => entry.split(",")[0]),
      ["poison-first: crashed", "poison-new: crashed", "poison-old: crashed"],
    );
    assert.equal(broker.counts().inHand, 0);
  });

  test("counts once a death: a death while it ran with care leaves it one more try, and it is applied", async (t) => {
    const test = await crashTest(t);
    const { publish, start, broker, effects, quarantined, pool, until } = test;
    const run = { workerLeaseMs: leaseMs };
    publish([{ id: "m1", amount: 1 }]);
    await start({ run, die: { at: "claimed", by: "SIGKILL" } }).killed();
    await until(nobodySeemsAlive);
    await start({ run, die: { at: "handler", by: "SIGKILL" } }).killed();
    const { rows } = await pool.query("select 1 from worker where careful and closed_at is null");
    assert.equal(rows.length, 1);
    const last = start({ run });
    await broker.drained();
    assert.deepEqual(await effects(), { m1: 1 });
    assert.equal(last.outcomes.at(-1), "m1: applied");
    assert.deepEqual(await quarantined(), []);
    await until("not exists (select from worker where suspects <> '{}')");
  });
});

describe("with a supervisor that restarts at once", { concurrency: 2 }, () => {
  /** No lease runs out unless the test ends it. */
  const run = { workerLeaseMs: 3_600_000 };

  for (const [form, key] of [
    ["tx", undefined],
    ["statements", "a key"],
  ] as const) {
    test(`a poison message with ${key ?? "no key"} reaches quarantine, and only a death uses one of its deliveries (${form})`, async (t) => {
      const test = await crashTest(t);
      const { broker, pool } = test;
      const good = Array.from({ length: 30 }, (_, i) => ({ id: `m${i}`, amount: 1 }));
      test.publish([
        ...good.slice(0, 15),
        { id: "poison", amount: 1, ...(key && { key }) },
        ...good.slice(15),
      ]);
      let [deaths, returned] = [0, 0];
      for (let isDrained = false; !isDrained && deaths <= 8;) {
        const consumer = test.start({ form, poison: { id: "poison", by: "SIGKILL" }, run });
        consumer.child.on("message", ({ settled = [] }: { settled?: { ack: boolean }[] }) => {
          returned += settled.filter(({ ack }) => !ack).length;
        });
        let isDead = false;
        void consumer.killed().then(() => (isDead = true), ignore);
        await until(async () => {
          // The time of a lease passes only if no new process is needed for a while.
          const { rows } = await pool.query(
            "select from worker having max(started_at) < now() - interval '3 seconds'",
          );
          if (rows.length > 0) await endEarlierLeases(test);
          const { ready, inHand } = broker.counts();
          return (isDrained = ready + inHand === 0) || isDead;
        });
        if (!isDrained) deaths++;
      }
      assert.ok(deaths <= 7, `${deaths} deaths`);
      assert.deepEqual(await test.quarantined(), ["poison: crashed, 3, 1"]);
      assert.deepEqual(await test.effects(), Object.fromEntries(good.map(({ id }) => [id, 1])));
      assert.equal(returned, 0);
    });
  }

  test("two kills delay no message", async (t) => {
    const { publish, start, broker, effects, attempts } = await crashTest(t);
    publish([{ id: "m1", amount: 1 }]);
    for (let kills = 0; kills < 2; kills++)
      await start({ run, die: { at: "handler", by: "SIGKILL" } }).killed();
    start({ run });
    await broker.drained();
    assert.deepEqual([await effects(), await attempts()], [{ m1: 1 }, {}]);
  });

  test("after three kills, a good message waits for the leases with its key, other keys go on, and all are applied in order", async (t) => {
    const test = await crashTest(t);
    const { publish, start, broker, until } = test;
    const bodies = ["first", "second", "third"].map((id) => ({ id, key: "held", amount: 1 }));
    publish(bodies);
    for (let kills = 0; kills < 3; kills++)
      await start({ run, die: { at: "handler", by: "SIGKILL" } }).killed();
    start({ run });
    publish([{ id: "other", key: "free", amount: 1 }], { redelivered: true });
    await until("exists (select from worker where running = '{}') and exists (select from applied)");
    assert.deepEqual(await test.effects(), { other: 1 });
    await endEarlierLeases(test);
    await broker.drained();
    assert.deepEqual((await effectsByKey(test, bodies))["held"], ["first", "second", "third"]);
    assert.deepEqual(await test.quarantined(), []);
  });
});

test("after three quick kills, a single lane keeps the order of all messages", async (t) => {
  const test = await crashTest(t);
  const plan = { run: { workerLeaseMs: 5_000 }, inbox: { lanes: 1 } };
  const ids = ["m0", "m1", "m2"];
  test.publish(ids.map((id) => ({ id, key: id, amount: 1 })));
  for (let kills = 0; kills < 3; kills++)
    await test.start({ ...plan, die: { at: "handler", by: "SIGKILL" } }).killed();
  test.start(plan);
  await test.broker.drained();
  const { rows } = await test.pool.query<{ id: string }>("select message_id as id from applied order by n");
  assert.deepEqual(
    rows.map(({ id }) => id),
    ids,
  );
});

test("a single lane that waits for the leases of killed processes gives its messages back at a stop", async (t) => {
  const test = await crashTest(t);
  const plan = { run: { workerLeaseMs: 3_600_000, stopTimeoutMs: 3_600_000 }, inbox: { lanes: 1 } };
  test.publish([{ id: "m0", amount: 1 }]);
  for (let kills = 0; kills < 3; kills++)
    await test.start({ ...plan, die: { at: "handler", by: "SIGKILL" } }).killed();
  const { child } = test.start({ ...plan, stopsAtSigterm: true });
  await test.until("exists (select from worker where running = '{}')");
  child.kill("SIGTERM");
  await until(() => child.exitCode !== null);
  assert.deepEqual([child.exitCode, test.broker.counts().ready, await test.effects()], [0, 1, {}]);
});

/** Lets the leases of all processes but the newest run out. */
const endEarlierLeases = ({ pool }: CrashTest): Promise<unknown> =>
  pool.query(
    `update worker set lease_until = least(lease_until, now())
      where source = '' and started_at < (select max(started_at) from worker where source = '')`,
  );

test("no mark is written while nothing crashes: 1,000 messages change the lease and the marks of a worker as often as 10 do", async (t) => {
  const { publish, start, broker, pool, effects } = await crashTest(t);
  await pool.query(`
    create sequence touched;
    create function touch() returns trigger language plpgsql as $$ begin perform nextval('touched'); return null; end $$;
    -- The column report is left out, because it is written by the clock.
    create trigger touch after insert or update of lease_until, careful, suspects, suspected, closed_at on worker
      for each row when (new.source = '') execute function touch();`);
  const touches = async (): Promise<number> => {
    const { rows } = await pool.query<{ n: number }>(
      "select case when is_called then last_value else 0 end::int as n from touched",
    );
    return rows[0]!.n;
  };
  const bodies = (from: number, to: number) =>
    Array.from({ length: to - from }, (_, i) => ({ id: `m${from + i}`, key: `k${i % 7}`, amount: 1 }));
  // A lease so long that no heartbeat falls into the test.
  start({ run: { workerLeaseMs: 3_600_000 } });
  publish(bodies(0, 10));
  await broker.drained();
  const afterTen = await touches();
  assert.ok(afterTen > 0, "the worker's own row is seen by the trigger");
  publish(bodies(10, 600));
  publish(bodies(600, 1_000), { redelivered: true });
  await broker.drained();
  assert.equal(await touches(), afterTen);
  assert.equal(Object.keys(await effects()).length, 1_000);
});

/** Starts a consumer, and another one whenever one has died, until the broker has nothing left. */
async function runUntilDrained(
  { broker, until }: CrashTest,
  start: () => Consumer,
  afterDeath: () => Promise<void>,
): Promise<{ deaths: number; last: Consumer }> {
  const drained = broker.drained().then(() => "drained");
  drained.catch(() => undefined);
  for (let deaths = 0; deaths < 20; deaths++) {
    const consumer = start();
    const died = consumer.killed().then(() => "died");
    died.catch(() => undefined);
    if ((await Promise.race([drained, died])) === "drained") return { deaths, last: consumer };
    await afterDeath();
    await until(nobodySeemsAlive);
  }
  throw new Error("Twenty processes died and the messages are not settled.");
}
