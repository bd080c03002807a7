import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import type pg from "pg";
import { bundle, testOutbox } from "../outbox/support.ts";
import { testRandom } from "../support/seed.ts";
import { effect, openDestination, settleEffects, takeEffects, verdict } from "./support.ts";

const noTopUps = "'{}', '{}', 0, '{}', '{}', '{}', null, null";
const call = (name: string, most: number, spread = `${most}, false`): string =>
  `${name}('>there' || chr(1) || 'orders', '00000000-0000-0000-0000-000000000001', 60000, 64, ${most}, 1e9::bigint, '{}', '{}', null, ${spread}, ${name === "take_spread_more" ? noTopUps : "null"})`;

/** What a function hands out and leases. Nothing of it remains. */
async function outcomeOf(tx: pg.PoolClient, name: string, spread: string): Promise<unknown> {
  await tx.query("savepoint taking");
  const taken = await tx.query(
    `select slot, position, suspect, expired, message_id, message_key, headers, payload_hex, attempts
       from ${call(name, 1_000, spread)} where position is not null order by position::bigint`,
  );
  const slots = await tx.query(
    "select slot, worker_id, taken_to, in_hand, suspect_to from slot where leased_until > now() order by slot",
  );
  await tx.query("rollback to taking");
  return { taken: taken.rows, slots: slots.rows };
}

test("take_effects_spread_in hands out and leases what take_spread_more does, whatever has happened to the effects", async (t) => {
  const place = await testOutbox(t);
  const { store, pool, outbox, commit } = place;
  await openDestination(store);
  const random = testRandom();
  const pick = (count: number): number => random.whole(0, count - 1);
  let requested = 0;
  const next = () => effect(`${requested++}`, pick(3) === 0 ? {} : { key: `k${pick(6)}` });
  const some = () => Array.from({ length: 1 + pick(5) }, next);
  const outcomes = [
    { action: "schedule", outcome: "failed", delayMs: 0, code: "destination-failed" },
    { action: "schedule", outcome: "failed", delayMs: 3_600_000, code: "destination-failed" },
    { action: "quarantine", outcome: "rejected", code: "destination-refused", error: "no" },
  ] as const;
  async function relay(): Promise<void> {
    const taken = await takeEffects(store, "there", { maxMessages: 1 + pick(40) });
    const verdicts = taken.map((one) => verdict(one, outcomes[pick(60)]));
    const done = [...new Map(taken.map(({ lease }) => [lease.slot, lease])).values()];
    await settleEffects(store, verdicts, done);
  }
  const steps: readonly (() => Promise<unknown>)[] = [
    relay,
    relay,
    relay,
    () => commit((tx) => outbox.send(tx, next())),
    () => commit((tx) => outbox.sendAll(tx, some())),
    () => commit((tx) => outbox.cancel(tx, { destination: "there", id: `${requested - 1 - pick(5)}` })),
    () =>
      pool.query("update slot set next_at = next_at - interval '3 s', whole_at = whole_at - interval '31 s'"),
    () => takeEffects(store, "there", { maxMessages: 2, leaseMs: pick(10) === 0 ? 60_000 : 0 }),
  ];
  const seen: unknown[] = [];
  for (let round = 0; round < 200; round++) {
    await steps[pick(steps.length)]!();
    await commit(async (tx) => {
      const spread = ["1000, false", "2, false", "2, true"][round % 3]!;
      seen.push(await outcomeOf(tx, "take_spread_more", spread));
      assert.deepEqual(await outcomeOf(tx, "take_effects_spread_in", spread), seen.at(-1), `round ${round}`);
    });
  }
  assert.ok(seen.filter((one, at) => !isDeepStrictEqual(one, seen[at - 1])).length > 50);
});

test("ready effects, alone or in bundles, are taken from all slots without take_spread_more", async (t) => {
  const place = await testOutbox(t);
  const { store, pool, outbox, commit } = place;
  await openDestination(store);
  await pool.query("drop function take_spread_more");
  const effects = Array.from({ length: 200 }, (_, i) => effect(`${i}`, { key: `k${i % 90}` }));
  await commit((tx) => outbox.send(tx, effect("reminder", { key: "other", delayMs: 3_600_000 })));
  await commit((tx) => outbox.sendAll(tx, effects.slice(0, 100)));
  await commit((tx) => bundle(place, tx, effects.slice(100)));
  const ids = (await takeEffects(store)).map(({ id }) => id);
  assert.deepEqual(
    ids,
    effects.map(({ id }) => id),
  );
});

for (const analyzed of ["before", "after"])
  test(`a take does not read a backlog, if the table was analyzed ${analyzed} it came`, async (t) => {
    const { store, outbox, commit } = await testOutbox(t);
    await openDestination(store);
    await commit(async (tx) => {
      const counter =
        "select (seq_tup_read + idx_tup_fetch)::int as read from pg_stat_xact_user_tables where relid = 'waiting'::regclass";
      const rowsRead = async () => (await tx.query<{ read: number }>(counter)).rows[0]!.read;
      await tx.query("analyze waiting");
      await outbox.send(tx, effect("first", { key: "k" }));
      await tx.query(
        `select from ${call("take_effects_spread_in", 10)}; update slot set leased_until = null, taken_to = null`,
      );
      await outbox.sendAll(
        tx,
        Array.from({ length: 1_000 }, (_, i) => effect(`${i}`, { key: "k" })),
      );
      if (analyzed === "after") await tx.query("analyze waiting");
      const before = await rowsRead();
      const { rowCount } = await tx.query(`select from ${call("take_effects_spread_in", 10)}`);
      const read = (await rowsRead()) - before;
      assert.equal(rowCount, 10);
      assert.ok(read < 100, `${read} rows`);
    });
  });

test("the functions that take_effects_spread_in calls are not forced to use generic plans, which Citus lacks for them", async (t) => {
  const place = await testOutbox(t);
  const { store, pool, commit } = place;
  await openDestination(store);
  await pool.query(`
    create table noted (mode text);
    create function note() returns trigger language plpgsql as
      $$ begin insert into ${store.schema}.noted values (current_setting('plan_cache_mode')); return null; end $$;
    create trigger note after insert on effect for each row execute function note()`);
  await commit((tx) => bundle(place, tx, [effect("by unpack")]));
  const [first] = await takeEffects(store);
  await commit((tx) => bundle(place, tx, [effect("by take_spread_more")]));
  await takeEffects(store, "there", { done: [first!.lease] });
  assert.deepEqual((await pool.query("select mode from noted")).rows, [{ mode: "auto" }, { mode: "auto" }]);
});
