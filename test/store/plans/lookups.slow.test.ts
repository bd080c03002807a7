import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { createAdmin, defineConsumer, postgres, quarantine, sent } from "../../../src/index.ts";
import { storedWithKey } from "../../../src/store/explain/stored-with-key.ts";
import { nextDue } from "../../../src/store/queue/next-due.ts";
import { listStranded } from "../../../src/store/doctor/stranded-effects.ts";
import { storedSources } from "../../../src/store/queue/stored-sources.ts";
import { unnamedEntries } from "../../../src/store/retention/kept-by.ts";
import { shop } from "../../consumer/support.ts";
import { ann } from "../../history/erase-support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testPool } from "../../support/postgres.ts";
import { fill } from "./fill.ts";
import { reportingPlans, runIn, type PlanNode } from "./recorded-plans.ts";

const named = (id: string) => ({ tenant: "north", producer: "web", id });

/** The most rows that one scan of a plan has read from a table. */
const mostRows = (plan: PlanNode): number =>
  Math.max(
    plan["Relation Name"]
      ? (plan["Actual Rows"] + (plan["Rows Removed by Filter"] ?? 0)) * plan["Actual Loops"]
      : 0,
    ...(plan.Plans ?? []).map(mostRows),
  );

/** Calls `onScan` for each statement that reads many rows of one table. */
function scanWatchingPool(t: TestContext, url: string, onScan: (statement: string) => void): pg.Pool {
  const settings = Object.entries({ ...reportingPlans, plan_cache_mode: "auto" });
  const pool = new pg.Pool({
    connectionString: url,
    options: settings.map(([name, value]) => `-c ${name}=${value}`).join(" "),
  });
  onTestEnd(t, () => pool.end());
  pool.on("connect", (client) =>
    client.on("notice", (notice) => {
      const run = runIn(notice, "inbox");
      // A BRIN index leads to 128 pages, which hold 13,000 effects.
      if (run !== undefined && mostRows(run.plan) >= 15_000)
        onScan(`${run.where}: ${run.text.slice(0, 100)}`);
    }),
  );
  return pool;
}

test("a start, an erasure of an applied id and the lists of a key read no large table", async (t) => {
  const { url, options, closing } = await shop(t);
  const plain = await testPool(t, { url, schema: "inbox" });
  await fill(plain, 40_000);
  await plain.query(`
    delete from effect_bundle; delete from unsorted_queue;
    update parked_key set due_at = now() + interval '2 days';
    update effect set requested_at = now() - interval '1 day';
    insert into waiting (position, queue, slot, source, state, headers)
    select position, queue, 0, case when id = 30000 then 'old' else 'orders' end, 'quarantined', '{}' from quarantine`);
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        orders: {
          history: "7d",
          handler({ id, key }, { outbox }) {
            if (id === "rejected") return quarantine("unclear");
            outbox.send({
              destination: id === "applied" ? "mail" : "later",
              key,
              json: {},
              ...(id === "unsent" && { delayMs: 1e8, json: { street: "Elm Street" } }),
            });
            return undefined;
          },
        },
        later: { history: "7d", handler() {} },
      },
      destinations: { mail: { history: "7d", deliver: () => sent("queued") }, later: { route: "later" } },
    }),
  );
  const orders = consumer.route("orders");
  for (const id of ["applied", "passed-on", "rejected", "unsent"])
    await orders.process({ ...named(id), key: id, json: {} });
  for (const _ of ["relay", "worker"]) await consumer.runDue({ timeLimitMs: 120_000 });
  await orders.accept({ ...named("waits"), key: "waits", json: {} });
  await plain.query(
    "update retention set deleted_to = now() - interval '30 days', horizon = now() - interval '30 days'",
  );
  await plain.query("vacuum analyze");

  let scans: string[] = [];
  const pool = scanWatchingPool(t, url, (scan) => scans.push(scan));
  const store = postgres(pool);
  const admin = createAdmin({ store });
  assert.deepEqual(await storedSources(store, "filler"), ["old", "orders"]);
  assert.deepEqual(await listStranded(store, store), []);
  assert.ok((await nextDue(store, "busy", ["busy"]))! <= 0);
  assert.deepEqual(await unnamedEntries(store, "filler"), []);
  async function erase(id: string): Promise<readonly number[]> {
    assert.deepEqual(await admin.keptBy(named(id)), ["shop"]);
    const { bodies, effects, history = 0 } = await admin.erase("shop", named(id), ann, { discard: true });
    assert.deepEqual(await admin.keptBy(named(id)), []);
    return [bodies, effects, history];
  }
  assert.deepEqual(await erase("applied"), [0, 1, 2]);
  assert.deepEqual(await erase("passed-on"), [0, 0, 2]);
  assert.equal((await admin.listWaiting({ key: "waits" })).length, 1);
  await assert.rejects(admin.erase("shop", named("unsent"), ann), /not sent yet/);
  assert.equal(await admin.countWaiting({ key: "unsent" }), 1);
  assert.equal(await admin.countWaiting({ destination: "busy", tenant: "north" }), 0);
  assert.deepEqual(scans, []);

  // A route without ids may have applied an earlier copy of these, so their erasure scans for its effects.
  for (const id of ["rejected", "waits"]) assert.deepEqual(await erase(id), [1, 0, 0]);

  await plain.query("delete from quarantine where queue = 'filler'");
  scans = [];
  assert.equal((await storedWithKey(store, { key: "unsent", limit: 9 })).length, 1);
  assert.deepEqual(scans, []);
});

test("an erasure by key does not read the ledger if every effect names its message", async (t) => {
  const { url, options, closing, pool } = await shop(t);
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        orders: {
          history: "7d",
          handler: (_, { outbox }) => void outbox.send({ destination: "mail", json: {} }),
        },
      },
      destinations: { mail: { history: "7d", deliver: () => sent("queued") } },
    }),
  );
  for (const id of ["ann", "bob"])
    await consumer.route("orders").process({ ...named(id), key: id, json: {} });
  await consumer.runDue({ timeLimitMs: 120_000 });
  await pool.query(`
    insert into inbox.message
    select (jsonb_populate_record(m, jsonb_build_object('digest', gen_random_uuid(), 'message_id', n, 'processed_at', now() - n * interval '1 s'))).*
      from inbox.message m, generate_series(100, 20000) n where m.message_id = 'bob';
    analyze`);
  const scans: string[] = [];
  const admin = createAdmin({ store: postgres(scanWatchingPool(t, url, (scan) => scans.push(scan))) });
  const { matched, isComplete } = await admin.eraseMatching("shop", { key: "ann" }, ann, { atMost: 1 });
  assert.deepEqual([matched, isComplete, scans], [1, true, []]);
});
