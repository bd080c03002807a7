import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { sent } from "../../src/relay/answer.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { relayLimits } from "../../src/relay/limits.ts";
import { RateLimiter } from "../../src/relay/rate-limiter.ts";
import { holdBack } from "../../src/store/effects/tenant-lines.ts";
import { bundle, testOutbox } from "../outbox/support.ts";
import { effect, openDestination, takeEffects } from "./support.ts";
import { scheduledCall } from "../support/scheduled-call.ts";

/** Requests so many effects for each tenant, one tenant after another. With one key, they are in one slot. */
async function backlogs(t: TestContext, counts: Readonly<Record<string, number>>, keys = 1) {
  const place = await testOutbox(t);
  const effects = Object.entries(counts).flatMap(([tenant, length]) =>
    Array.from({ length }, (_, n) => effect(`${tenant}/${n}`, { tenant, key: `k${n % keys}` })),
  );
  await place.commit((tx) => place.outbox.sendAll(tx, effects));
  await openDestination(place.store);
  const waitsMs = new Map(Object.keys(counts).map((tenant) => [tenant, 1_000]));
  return {
    ...place,
    hold: (most: number) =>
      holdBack(place.store, { destination: "there", producer: "orders" }, { waitsMs, most }),
  };
}

for (const [backlog, change] of [
  ["ready", "state = 'ready'"],
  ["due", "state = 'scheduled', due_at = now()"],
]) {
  test(`a relay finds another tenant's effects without reading a backlog that is ${backlog}`, async (t) => {
    const { pool, commit } = await backlogs(t, { busy: 3_000, quiet: 2 }, 20);
    await pool.query(`update waiting set ${change}`);
    await pool.query("analyze waiting");
    for (const plans of ["force_custom_plan", "force_generic_plan"]) {
      await commit(async (tx) => {
        const counter =
          "select (seq_tup_read + idx_tup_fetch)::int as read from pg_stat_xact_user_tables where relid = 'waiting'::regclass";
        const rowsRead = async () => (await tx.query<{ read: number }>(counter)).rows[0]!.read;
        await tx.query(`set local plan_cache_mode = ${plans}; update slot set leased_until = null`);
        const before = await rowsRead();
        const { rows } = await tx.query(
          "select message_id as id from take_effects_spread_in('>there', gen_random_uuid(), 60000, 64, 30, 1000000, '{}', '{}', '{busy}', 30, false, null) order by 1",
        );
        const read = (await rowsRead()) - before;
        assert.deepEqual(rows, [{ id: "quiet/0" }, { id: "quiet/1" }]);
        assert.ok(read < 300, `${read} rows with ${plans}`);
      });
    }
  });
}

test("only the named tenants are passed over, however the names sort", async (t) => {
  const names = ["ä", "b", "a b", "a", "B", ""];
  const { store, pool } = await backlogs(t, Object.fromEntries(names.map((name) => [name, 1])));
  for (const passOver of [[], [""], ["a"], ["ä", "a", "B"], ["b", "", "unknown"], names]) {
    const taken = await takeEffects(store, "there", { passOver });
    assert.deepEqual(
      taken.map(({ tenant }) => tenant),
      names.filter((name) => !passOver.includes(name)),
    );
    await pool.query("update slot set leased_until = null");
  }
});

test("a tenant that touches its limit gets its line at once, and is not passed over with a large backlog", async (t) => {
  const { pool, hold } = await backlogs(t, { busy: 100, quiet: 3 });
  assert.deepEqual(await hold(20), ["busy"]);
  const { rows } = await pool.query(
    "select tenant, count(*)::int from waiting where due_at = held_until group by 1 order by 1",
  );
  assert.deepEqual(rows, [
    { tenant: "busy", count: 10 },
    { tenant: "quiet", count: 3 },
  ]);
});

test("a backlog is still in the way while another relay is moving its first effects", async (t) => {
  const { commit, hold } = await backlogs(t, { busy: 30 });
  await commit(async (tx) => {
    await tx.query("select from waiting order by position limit 20 for no key update");
    assert.deepEqual(await hold(20), ["busy"]);
  });
  assert.deepEqual([await hold(20), await hold(20)], [["busy"], []]);
});

test("a bundle does not hold other tenants up while a tenant's line fills each take", async (t) => {
  const place = await backlogs(t, { busy: 100 });
  const { store, commit, outbox } = place;
  await holdBack(
    store,
    { destination: "there", producer: "orders" },
    { waitsMs: new Map([["busy", 0]]), most: 1_000 },
  );
  await commit((tx) => bundle(place, tx, [effect("bundled", { tenant: "team" })]));
  await commit((tx) => outbox.send(tx, effect("single", { tenant: "quiet" })));
  const limiter = new RateLimiter({
    context: { store, producer: "orders", limits: relayLimits, guard: {} } as never,
    destination: "there",
    rate: { max: undefined, maxPerTenant: 50, perMs: 1_000 },
    sharedCalls: undefined,
    onIdle: () => undefined,
  });
  await limiter.tendLines([]);
  const taken = await takeEffects(store, "there", { maxMessages: 20 });
  assert.equal(taken.filter(({ tenant }) => tenant === "busy").length, 15);
  assert.deepEqual(
    taken.filter(({ tenant }) => tenant !== "busy").map(({ id }) => id),
    ["bundled", "single"],
  );
});

test("a scheduled call continues a line that an earlier call has left postponed", async (t) => {
  const { store, pool } = await backlogs(t, { busy: 5 });
  await pool.query("update waiting set stored_at = now() - interval '6 hours'");
  await holdBack(
    store,
    { destination: "there", producer: "orders" },
    { waitsMs: new Map([["busy", 0]]), most: 1_000 },
  );
  const ids: string[] = [];
  const deliver = async ({ id }: { readonly id: string }) => (ids.push(id), sent());
  const relay = createRelay({
    producer: "orders",
    store,
    destinations: { there: { deliver, rateLimit: { maxPerTenant: 100 } } },
  });
  await relay.start({ call: scheduledCall(3_600_000) });
  assert.deepEqual(ids, ["busy/0", "busy/1", "busy/2", "busy/3", "busy/4"]);
});
