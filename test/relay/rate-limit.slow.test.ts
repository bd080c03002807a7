import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { testOutbox as outboxOver } from "../support/outbox.ts";
import { again, sent } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import type { Effect } from "../../src/relay/effect.ts";
import { ration } from "../../src/store/effects/ration.ts";
import { postgres } from "../../src/store/postgres.ts";
import { desk } from "../console/desk.ts";
import { tenantDatabase } from "../inbox/many-schemas/support.ts";
import { inTransaction, testOutbox } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { inTime } from "../support/wait.ts";
import { effect, startRelay, until } from "./support.ts";
import { scheduledCall } from "../support/scheduled-call.ts";

const hourMs = 3_600_000;

const many = (count: number, tenant = "", keys = 0) =>
  Array.from({ length: count }, (_, n) =>
    effect(`${tenant}${n}`, { tenant, key: keys === 0 ? undefined : `k${n % keys}` }),
  );

function recorder() {
  const calls: Effect[] = [];
  const deliver = async (one: Effect) => (calls.push(one), sent());
  return { calls, deliver, of: (tenant: string) => calls.filter((one) => one.tenant === tenant).length };
}

test("a wrong limit is refused when the relay is made", async (t) => {
  const { store } = await testOutbox(t);
  const relayWith = (rateLimit: unknown) => () =>
    createRelay({
      producer: "orders",
      store,
      destinations: { there: { deliver: async () => sent(), rateLimit: rateLimit as never } },
    });
  assert.throws(relayWith({}), /needs max or maxPerTenant/);
  assert.throws(relayWith(100), /needs an object/);
  assert.throws(relayWith({ max: 0 }), /rateLimit.max must be a whole number/);
  assert.throws(relayWith({ max: 1, perMs: 60 }), /rateLimit.perMs must be a whole number from 1000/);
  assert.throws(relayWith({ max: 1, perMS: 60_000 }), /Did you mean perMs/);
});

test("the database allows a tenth at once, the whole in a period, and follows a clock that goes back", async (t) => {
  const { store, pool } = await testOutbox(t);
  const limit = { destination: "there", rate: { max: 30, maxPerTenant: 20, perMs: hourMs } };
  const wanted = ["a", "b"].map((name) => ({ name, count: 100 }));
  const allowed = async () => (await ration(store, limit, wanted)).map((one) => one.allowed);
  const pass = (ms: number) =>
    pool.query("update rate set times = array(select t - $1 from unnest(times) t)", [ms]);
  for (let round = 0; round < 10; round++) {
    assert.deepEqual(await allowed(), [2, 1]);
    await pass(60_000);
  }
  const [first] = await ration(store, limit, wanted);
  assert.ok(first!.allowed === 0 && first!.waitMs > 45 * 60_000 && first!.waitMs < 51 * 60_000);
  await pass(-100 * hourMs);
  assert.deepEqual(await allowed(), [0, 0]);
  await pass(hourMs + 2_000);
  assert.deepEqual(await allowed(), [2, 1]);
});

test("asking the limit does not read the versions of its rows that an old snapshot keeps", async (t) => {
  const { commit } = await testOutbox(t);
  // The versions that a transaction makes itself stay until it ends, as those behind an old snapshot do.
  await commit(async (tx) => {
    async function pagesRead(sql: string): Promise<number> {
      const counter = "select pg_stat_get_xact_blocks_fetched('rate'::regclass)::int as pages";
      const read = async () => (await tx.query<{ pages: number }>(counter)).rows[0]!.pages;
      const before = await read();
      await tx.query(sql);
      return (await read()) - before;
    }
    await tx.query(
      "select use_rate('>there', '', n * 500, 1000, 1000000, 1) from generate_series(1, 3000) n",
    );
    // It asks for nothing, so it does not clean up, which reads all versions once a minute.
    const asking = await pagesRead("select from ration('>there', 1000, 1000000, null, '{a}', '{0}')");
    const counting = await pagesRead("select use_rate('>there', '', 3001 * 500, 1000, 1000000, 1)");
    assert.ok(asking + counting < 30, `${asking} and ${counting} pages`);
  });
});

test("relays share a limit. Waiting uses no attempt, holds up no other destination, and is not stuck", async (t) => {
  const place = await testOutbox(t);
  const { store, outbox, commit, attempts, pool } = place;
  await commit((tx) => outbox.sendAll(tx, many(40)));
  const [limited, free] = [recorder(), recorder()];
  const destinations = {
    there: { deliver: limited.deliver, rateLimit: { max: 3, perMs: hourMs } },
    free: free.deliver,
  };
  const relays = [await startRelay(t, place, destinations), await startRelay(t, place, destinations)];
  const admin = createAdmin({ store });
  await until(async () => (await attempts()).length === 3);
  await until(() =>
    relays.every((relay) => relay.health()["there"]!.inHand === 0 && relay.health()["there"]!.rateLimited),
  );
  await until(async () => (await admin.status()).some(({ rateLimited }) => rateLimited === "destination"));
  await until(
    async () => (await pool.query("select from slot where leased_until is not null")).rowCount === 0,
  );
  assert.deepEqual(await admin.stuck({ afterMs: 1 }), []);
  assert.match((await desk(place).get("/waiting")).text, /the rate limit of the destination/);
  const waiting = await admin.listWaiting();
  assert.deepEqual(
    waiting.map((row) => row.attempts + row.deferrals),
    Array(37).fill(0),
  );
  assert.equal(
    await commit((tx) => outbox.cancel(tx, { destination: "there", id: waiting[0]!.messageId })),
    "cancelled",
  );
  await commit((tx) =>
    outbox.sendAll(
      tx,
      many(100).map((one) => ({ ...one, destination: "free" })),
    ),
  );
  await until(() => free.calls.length === 100);
  assert.equal(limited.calls.length, 3);
  assert.deepEqual((await pool.query("select distinct queue from rate")).rows, [{ queue: ">there" }]);
});

test("a tenant at its limit waits in line, and other tenants pass", async (t) => {
  const place = await testOutbox(t);
  const { store, outbox, commit } = place;
  await commit((tx) => outbox.sendAll(tx, many(3_000, "busy", 50)));
  const { deliver, of } = recorder();
  const there = { deliver, rateLimit: { maxPerTenant: 2, perMs: hourMs } };
  const relay = await startRelay(t, place, { there }, { limits: { holdAtOnce: 10_000 } });
  await commit((tx) => outbox.sendAll(tx, many(2, "quiet", 1)));
  await until(() => of("quiet") === 2 && of("busy") === 2);
  const admin = createAdmin({ store });
  await until(
    async () =>
      (await admin.countWaiting({ state: "scheduled" })) === 2_998 &&
      relay.health()["there"]!.rateLimited === "tenants",
  );
  const [row] = await admin.listWaiting({ limit: 1 });
  assert.deepEqual([row!.rateLimited, row!.attempts, await admin.retryNow({})], [true, 0, 0]);
  assert.equal((await admin.explain({ id: row!.messageId }))[0]!.waitsFor, "rate-limit");
  assert.deepEqual([await admin.stuck(), of("busy")], [[], 2]);
});

for (const [backlog, change] of [
  ["a new backlog", "state = 'ready'"],
  [
    "a line whose far time has come",
    "state = 'scheduled', due_at = now(), held_until = now(), turn_from = now(), message_key = message_id",
  ],
]) {
  test(`another tenant does not wait until ${backlog} has been moved out of the way`, async (t) => {
    const place = await testOutbox(t);
    const { outbox, commit, pool } = place;
    // One key, so that all of them are in one slot.
    await commit((tx) => outbox.sendAll(tx, many(4_000, "busy", 1)));
    await pool.query(`update waiting set ${change}`);
    await commit((tx) => outbox.sendAll(tx, many(2, "quiet", 1)));
    await pool.query(`
      create table in_the_way (effects int);
      create function count_them() returns trigger language plpgsql as $$ begin
        if exists (select from waiting where tenant = 'quiet' and position = any (new.in_hand)) then
          insert into in_the_way select count(*) from waiting where tenant = 'busy' and (state = 'ready' or due_at <= now());
        end if;
        return new;
      end $$;
      create trigger count_them after update on slot for each row
        when (old.lease_token <> new.lease_token) execute function count_them()`);
    onTestEnd(
      t,
      async () => void (await pool.query("drop function count_them cascade; drop table in_the_way")),
    );
    const { deliver, calls } = recorder();
    // With this `max`, a relay takes 30 effects at once.
    const there = { deliver, rateLimit: { max: 100, maxPerTenant: 2, perMs: hourMs } };
    await startRelay(t, place, { there }, { limits: { holdAtOnce: 20 } });
    await until(() => calls.length === 4);
    const quiet = calls.filter(({ tenant }) => tenant === "quiet").map(({ id }) => id);
    assert.deepEqual(quiet, ["quiet0", "quiet1"]);
    const { rows } = await pool.query<{ most: number }>("select max(effects) as most from in_the_way");
    assert.ok(rows[0]!.most > 100, `It was taken when only ${rows[0]!.most} effects were left to move.`);
  });
}

for (const way of ["deliver", "deliverBatch", "recipientOf"] as const) {
  test(`with ${way}, keys keep their order under both limits, also when attempts fail`, async (t) => {
    const place = await testOutbox(t);
    await place.commit((tx) =>
      place.outbox.sendAll(tx, [...many(200, "a", 1), ...many(200, "b", 9), ...many(50, "c")]),
    );
    const arrived: Effect[] = [];
    const answer = (one: Effect) =>
      one.id.endsWith("77") && one.attempt === 1 ? again("not now") : (arrived.push(one), sent());
    function deliverBatch(effects: readonly Effect[]) {
      const failed = new Set<string>();
      return effects.map((one) => {
        if (one.key !== undefined && failed.has(one.tenant + one.key)) return undefined;
        const before = arrived.length;
        const given = answer(one);
        if (arrived.length === before) failed.add(one.tenant + one.key);
        return given;
      });
    }
    const there = {
      rateLimit: { max: 150, maxPerTenant: 60 },
      retry: { delayMs: 50 },
      ...(way === "deliverBatch"
        ? { deliverBatch: async (effects: readonly Effect[]) => deliverBatch(effects) }
        : { deliver: async (one: Effect) => answer(one) }),
      ...(way === "recipientOf" && { recipientOf: (one: Effect) => one.tenant }),
    };
    const startedAt = performance.now();
    await startRelay(t, place, { there });
    // For this relay the backlogs are large, so it also passes tenants over.
    await startRelay(t, place, { there }, { limits: { holdAtOnce: 20 } });
    await until(
      () => arrived.length,
      (count) => count === 450,
    );
    assert.ok(performance.now() - startedAt > 3_000, "200 effects of a tenant need four periods");
    for (const [tenant, key] of [["a", "k0"], ...[0, 1, 2, 3, 4, 5, 6, 7, 8].map((n) => ["b", `k${n}`])]) {
      const numbers = arrived
        .filter((one) => one.tenant === tenant && one.key === key)
        .map(({ id }) => Number(id.slice(1)));
      assert.deepEqual(
        numbers,
        numbers.toSorted((a, b) => a - b),
      );
    }
  });
}

test("a relay without the limit sends what waits in line when its far time has come", async (t) => {
  const place = await testOutbox(t);
  await place.commit((tx) => place.outbox.sendAll(tx, many(30, "a", 2)));
  const { deliver, calls } = recorder();
  const first = await startRelay(t, place, { there: { deliver, rateLimit: { maxPerTenant: 1 } } });
  await until(() => first.health()["there"]!.rateLimited);
  await first.stop();
  const { rows } = await place.pool.query(
    "select max(due_at) < now() + interval '5 minutes' as soon from waiting",
  );
  assert.deepEqual(rows, [{ soon: true }]);
  await place.pool.query("update waiting set due_at = now(), held_until = now() where due_at = held_until");
  await (await startRelay(t, place, { there: deliver })).start({ untilDrained: true });
  assert.equal(calls.length, 30);
});

test("a scheduled call waits for a limit of a second, and ends at a limit of an hour", async (t) => {
  const { store, outbox, commit } = await testOutbox(t);
  const effects = ["second", "tenant", "hour"].flatMap((destination) =>
    many(25).map((one) => ({ ...one, destination })),
  );
  await commit((tx) => outbox.sendAll(tx, effects));
  const [second, tenant, hour] = [recorder(), recorder(), recorder()];
  const destinations = {
    second: { deliver: second.deliver, rateLimit: { max: 10 } },
    tenant: { deliver: tenant.deliver, rateLimit: { maxPerTenant: 10 } },
    hour: { deliver: hour.deliver, rateLimit: { max: 2, perMs: hourMs } },
  };
  for (const _ of [1, 2]) {
    await inTime(
      "the call ends",
      createRelay({ producer: "orders", store, destinations }).start({ call: scheduledCall(hourMs) }),
    );
    assert.deepEqual(
      [second, tenant, hour].map(({ calls }) => calls.length),
      [25, 25, 2],
    );
  }
});

test("a scheduled call waits for a tenant's turn, also if its slot is given back slowly", async (t) => {
  const { store, pool, outbox, commit } = await testOutbox(t);
  await commit((tx) => outbox.sendAll(tx, many(1)));
  await pool.query(`
    create function slow() returns trigger language plpgsql as 'begin perform pg_sleep(0.3); return new; end';
    create trigger slow before update on slot for each row
      when (old.leased_until is not null and new.leased_until is null) execute function slow()`);
  onTestEnd(t, async () => void (await pool.query("drop function slow cascade")));
  const { calls, deliver } = recorder();
  const rate = { max: undefined, maxPerTenant: 1, perMs: 1_000 };
  await ration(store, { destination: "there", rate }, [{ name: `${store.schema}/`, count: 1 }]);
  const relay = createRelay({
    producer: "orders",
    store,
    destinations: { there: { deliver, rateLimit: rate } },
  });
  await inTime("the call ends", relay.start({ call: scheduledCall(hourMs) }));
  assert.equal(calls.length, 1);
});

test("with many schemas, the destination has one limit, and each schema its own tenants", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}`, schemas: "tenant_*" });
  for (const name of ["a", "b"]) {
    const outbox = outboxOver({ store: store.storeOf(`tenant_${name}`), producer: "orders" });
    const effects = ["whole", "each"].flatMap((destination) =>
      many(10).map((one) => ({ ...one, destination, type: name })),
    );
    await inTransaction(pool, (tx) => outbox.sendAll(tx, effects));
  }
  const [whole, each] = [recorder(), recorder()];
  await startRelay(t, { store } as never, {
    whole: { deliver: whole.deliver, rateLimit: { max: 3, perMs: hourMs } },
    each: { deliver: each.deliver, rateLimit: { maxPerTenant: 2, perMs: hourMs } },
  });
  const limitedIn = async (schema: string) =>
    (await createAdmin({ store: store.storeOf(schema) }).status())
      .map(({ rateLimited }) => rateLimited)
      .join();
  await until(() => whole.calls.length >= 3 && each.calls.length >= 4);
  for (const schema of ["tenant_a", "tenant_b"])
    await until(
      () => limitedIn(schema),
      (seen) => seen === "tenants,destination",
    );
  assert.deepEqual(
    [whole.calls.length, each.calls.map(({ type }) => type).sort()],
    [3, ["a", "a", "b", "b"]],
  );
});

test("the status does not show a rate limit once nothing waits for it", async (t) => {
  const place = await testOutbox(t);
  const { store, outbox, commit } = place;
  await commit((tx) => outbox.sendAll(tx, many(2)));
  await startRelay(t, place, {
    there: { deliver: recorder().deliver, rateLimit: { max: 1, perMs: hourMs } },
  });
  const admin = createAdmin({ store });
  const isLimited = async () => (await admin.status()).some(({ rateLimited }) => rateLimited !== undefined);
  await until(async () => (await isLimited()) && (await admin.countWaiting()) === 1);
  await until(
    async () => (await place.pool.query("select from slot where leased_until is not null")).rowCount === 0,
  );
  const [last] = await admin.listWaiting();
  await commit((tx) => outbox.cancel(tx, { destination: "there", id: last!.messageId }));
  assert.equal(await isLimited(), false);
});
