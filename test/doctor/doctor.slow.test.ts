import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import pg from "pg";
import {
  defineConsumer,
  doctor,
  migrate,
  postgres,
  sent,
  type Finding,
  type FindingCode,
} from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { checks } from "../../src/doctor/all-checks.ts";
import { reportRoutes } from "../../src/store/queue/route-names.ts";
import { addToTallies } from "../../src/store/route-tally.ts";
import { reportUse } from "../../src/store/retention/report-use.ts";
import { leaveSource, reportProgress } from "../../src/store/sources/progress.ts";
import { recordDestinations } from "../../src/store/workers/recorded-destinations.ts";
import { reportDestinations } from "../../src/store/workers/report.ts";
import type { Store } from "../../src/store/store.ts";
import { runHere } from "../cli/in-process.ts";
import { consumer, put, putMany } from "../operate/quarantine/support.ts";
import { storeOnFakeCitus } from "./fake-citus.ts";
import { letTimePass } from "./time-passes.ts";
import { networkError, startRelay } from "../relay/support.ts";
import { keepLog } from "../support/log.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { pgbouncerPath, startPgbouncer } from "../support/pgbouncer.ts";
import { installInbox, ownServer, testDatabase, testPool, type TestDatabase } from "../support/postgres.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { gate, until } from "../support/wait.ts";
import { recordPartPause } from "../../src/store/queue/part-pauses.ts";
import { recordPause } from "../../src/store/queue/pauses.ts";
import { TestRoute } from "../support/route.ts";

interface Given extends TestDatabase {
  readonly t: TestContext;
  readonly store: Store;
  /** The store as a session with this setting sees it. */
  readonly withSetting: (setting: string) => Promise<Store>;
}

interface Planted {
  /** Where the doctor looks. Default: the store that it was given. */
  readonly store?: Store;
  /** What else is found. */
  readonly also?: readonly FindingCode[];
  /** The findings that are listed after it, because it causes them. */
  readonly causes?: readonly FindingCode[];
  /** How far this machine's clock is wrong. */
  readonly aheadMs?: number;
  /** Default: an hour. */
  readonly oldMs?: number;
}

const message = (id: string) => ({ producer: "shop", id, payload: "{}" });

async function requestEffect({ store, pool }: Pick<Given, "store" | "pool">): Promise<void> {
  const client = await pool.connect();
  await client.query("begin");
  await testOutbox({ store, producer: "orders" }).send(client, {
    destination: "email",
    id: "1",
    payload: "x",
  });
  await client.query("commit");
  client.release();
}

async function waitBesideWorker({ store, pool }: Given): Promise<void> {
  await new TestRoute({ store, consumer }).accept(message("1"));
  await pool.query(
    "insert into worker (id, queue, lease_until) values (gen_random_uuid(), $1, now() + interval '1 hour')",
    [consumer],
  );
}

/** What processes have counted a minute ago. */
const count =
  (outcome: string, ago = "1 minute") =>
  async ({ pool }: Given): Promise<void> => {
    const row = "select now() - $1::interval, $2, 'shop', $3, 20";
    await pool.query(`insert into tally ${row}`, [ago, consumer, outcome]);
  };

const dayMs = 86_400_000;
const reader = { consumer, source: "kafka:payments", workerId: randomUUID() };
const progress = { behindMs: 0, everyMs: 15_000 };

/** Plants each fault in a healthy system. */
const faults: Record<FindingCode, (given: Given) => Promise<Planted | "skipped" | void>> = {
  "read-only": async ({ withSetting }) => ({ store: await withSetting("default_transaction_read_only=on") }),
  "pooler-mode": async ({ t, url, schema }) => {
    if (!requireOrSkip(t, pgbouncerPath() !== undefined, "pgbouncer is not installed")) return "skipped";
    const pool = await testPool(t, { url: await startPgbouncer(t, url, "statement"), max: 1 });
    return { store: postgres(pool, { schema }) };
  },
  "rights-missing": async ({ t, url, pool, schema }) => {
    const role = `${schema}_app`;
    await pool.query(`create role ${role} login password 'test'`);
    onTestEnd(t, () => pool.query(`drop owned by ${role}; drop role ${role}`).then(() => undefined));
    await migrate(pool, { schema, role });
    await pool.query(`revoke select on waiting from ${role}`);
    const own = Object.assign(new URL(url), { username: role, password: "test" });
    return { store: postgres(await testPool(t, { url: own.href }), { schema }) };
  },
  "commits-lost": async ({ withSetting }) => ({ store: await withSetting("synchronous_commit=off") }),
  "citus-placement": async (given) => ({ store: await storeOnFakeCitus(given, { onWorker: ["pg_am"] }) }),
  "messages-lost": async ({ store, pool }) => {
    await reportUse(store, consumer, { retentionMs: Infinity, fromQueue: true });
    await pool.query("update source set lost = tstzrange(now() - interval '5 s', now())");
  },
  "route-refusing": async ({ store }) => {
    await reportRoutes(store, consumer, [{ source: "github", route: "github" }]);
    const refusals = { messages: 10, agoMs: 0, latestMs: Array<number>(10).fill(0) };
    const routes = [{ source: "github", outcome: "refused signature-invalid", ...refusals }] as const;
    await addToTallies(store, consumer, { counts: [], routes });
  },
  "requests-turned-away": async ({ store }) => {
    await reportRoutes(store, consumer, [{ source: "bank", route: "bank" }]);
    const routes = [
      { source: "bank", outcome: "unstored paused", messages: 3, agoMs: 0, latestMs: [] },
    ] as const;
    await addToTallies(store, consumer, { counts: [], routes });
  },
  "payload-key-missing": async (given) => {
    await waitBesideWorker(given);
    await given.pool.query(
      "update waiting set state = 'scheduled', due_at = now() + interval '1 hour', last_code = 'payload-key-missing'",
    );
    // These failures alone would be blamed on the handler.
    await count("failed")(given);
    return { causes: ["consumer-failing"] };
  },
  "consumer-failing": count("failed"),
  "consumer-paused": async ({ store }) =>
    void (await recordPause(store, { kind: "pause", consumer }, { by: "ann", why: "wrong rates" })),
  "part-paused": async ({ store }) =>
    void (await recordPartPause(
      store,
      { kind: "pause", part: { destination: "email" } },
      { by: "ann", why: "wrong" },
    )),
  "destination-missing": async (given) => {
    await requestEffect(given);
    await recordDestinations(given.store, { consumer, producers: ["orders"], destinations: [], routes: [] });
    return { causes: ["relay-stopped"] };
  },
  "replay-unfinished": async ({ pool }) =>
    void (await pool.query(
      `insert into replay (policy, consumer, of_consumer, source, effects, handler_version, decided_by, reason, seen_at)
       values ('compensate', 'accounting#fix', 'accounting', 'file:/old', 'refuse', '1', 'ann', 'rounding', now() - interval '1 hour')`,
    )),
  "handler-missing": async ({ store, pool }) => {
    await new TestRoute({ store, consumer, route: "refunds" }).accept(message("1"));
    await pool.query(
      "insert into worker (id, queue, lease_until, report) values (gen_random_uuid(), $1, now() + interval '1 hour', $2)",
      [consumer, { owns: ["payments"], takes: ["payments"] }],
    );
  },
  "consumer-stopped": async ({ store }) =>
    void (await new TestRoute({ store, consumer }).accept(message("1"))),
  "relay-stopped": requestEffect,
  "destination-paused": async (given) => {
    await requestEffect(given);
    const counts = { sent: 0, failed: 1, inHand: 0, lastSentMs: undefined, lastError: "no answer" };
    const report = { destination: "email", producer: "orders", pausedForMs: 60_000, ...counts };
    await reportDestinations(given.store, randomUUID(), [report], false);
  },
  "recipient-down": async (given) => {
    await requestEffect(given);
    const deliver = () => Promise.reject(networkError("ECONNREFUSED"));
    await startRelay(given.t, given, {
      email: { deliver, recipientOf: () => "acme", retry: { delayMs: 60_000 } },
    });
    await until(async () => (await given.pool.query("select from breaker, attempt")).rowCount);
    await until(
      async () => (await given.pool.query("select from worker where report ? 'lastError'")).rowCount,
    );
    // It is the only recipient.
    return { also: ["destination-paused"] };
  },
  "sender-must-retry": async ({ store }) =>
    void (await new TestRoute({ store, consumer, logger: keepLog().logger }).process(message("1"), () =>
      assert.fail("no rate"),
    )),
  "keeps-failing": async (given) => {
    await waitBesideWorker(given);
    await given.pool.query(
      "update waiting set state = 'scheduled', due_at = now() + interval '1 hour', last_code = 'handler-failed'",
    );
  },
  overdue: waitBesideWorker,
  "source-stalled": async ({ store, pool }) => {
    await reportProgress(store, reader, progress);
    await pool.query("update source set advanced_at = now() - interval '1 hour'");
  },
  "schedule-overdue": async ({ pool }) =>
    void (await pool.query(
      `insert into schedule (consumer, name, route, cron, time_zone, missed, queue, next_at)
       values ($1, 'nightly', 'nightly', '0 2 * * *', 'UTC', 'all', $1, now() - interval '1 hour')`,
      [consumer],
    )),
  "messages-expire": ({ store }) =>
    reportProgress(store, reader, { ...progress, behindMs: 5 * dayMs, keptMs: 7 * dayMs }),
  "quarantine-open": ({ store }) => put(store, "1"),
  "keys-blocked": async ({ pool }) => {
    await putMany(pool, 3, 1);
    return { also: ["quarantine-open"] };
  },
  "earlier-message-waits": async ({ pool }) => {
    await putMany(pool, 3, 1);
    await pool.query(
      "update waiting set state = 'behind', producer = '>remind@shop' where message_id = 'm3'",
    );
    return { also: ["quarantine-open", "keys-blocked"] };
  },
  "ids-changing": count("ids-changing"),
  "duplicates-stopped": count("duplicates-stopped"),
  "ids-from-payload": count("ids-from-payload"),
  "ids-from-offset": count("ids-from-offset"),
  "ids-from-time": count("ids-from-time"),
  "ids-missing": count("ids-missing"),
  "likely-rename": async ({ pool }) => {
    const rows =
      "select now() - n * interval '1 minute', $1, case when n > 30 then 'shop' else 'store' end, 'applied', 5";
    await pool.query(`insert into tally ${rows} from generate_series(1, 180) n`, [consumer]);
  },
  "erasure-incomplete": async (given) => {
    const { t, url, pool, schema } = given;
    await requestEffect(given);
    const shop = defineConsumer({
      name: "shop",
      schema,
      outbox: { producer: "orders" },
      pool: () => new pg.Pool({ connectionString: url }),
      routes: { orders: { handler: () => undefined } },
      destinations: { email: { history: "30d", deliver: () => sent() } },
    });
    onTestEnd(t, () => shop.close());
    await shop.runDue({ timeLimitMs: 60_000 });
    await pool.query(
      `insert into decision (kind, queue, decided_by, reason, subject, decided_at)
       values ('erase', 'shop', 'ann', 'asked', '{}', now() + interval '10 minutes')`,
    );
  },
  "old-transaction": async ({ t, pool }) => {
    const client = await pool.connect();
    onTestEnd(t, () => client.release(true));
    await client.query("begin; insert into bookmark values ('a', 'b', 'c')");
    return { oldMs: 0 };
  },
  "autovacuum-off": ({ pool }) =>
    pool.query("alter table waiting set (autovacuum_enabled = off)").then(() => undefined),
  "dead-rows": async ({ pool }) => {
    await pool.query("insert into bookmark select 'a', i, '' from generate_series(1, 100001) i");
    await pool.query("delete from bookmark");
    // The server counts them a moment later.
    const counted =
      "select from pg_stat_user_tables where relid = 'bookmark'::regclass and n_dead_tup > 100000";
    await until(async () => (await pool.query(counted)).rowCount === 1);
    return { oldMs: 0 };
  },
  "invalid-index": ({ pool }) =>
    assert.rejects(pool.query("create unique index concurrently broken on housekeeping ((1))"), {
      code: "23505",
    }),
  "cleanup-late": async ({ store, pool }) => {
    await reportProgress(store, reader, progress);
    await pool.query("update source set since = now() - interval '9 days'");
    await pool.query("insert into retention (consumer, producer, window_ms) values ($1, '', 86400000)", [
      consumer,
    ]);
    await pool.query("insert into ledger_stretch values (0, $1, now() - interval '5 days')", [consumer]);
  },
  "window-too-short": async ({ store, pool }) => {
    await reportProgress(store, reader, { ...progress, keptMs: 14 * dayMs });
    await pool.query("insert into retention (consumer, producer, window_ms) values ($1, 'shop', $2)", [
      consumer,
      7 * dayMs,
    ]);
  },
  "ledger-outgrows-memory": async (given) => {
    await given.pool.query("update pg_class set reltuples = 200000 where oid = 'message'::regclass");
    await count("applied", "3 days")(given);
    return { store: await given.withSetting("effective_cache_size=8kB") };
  },
  "collation-version": async ({ t, url, schema }) => {
    const admin = await testPool(t, { url });
    const { rows } = await admin.query("select from pg_attribute where attname = 'datcollversion'");
    if (rows.length === 0) {
      t.skip("PostgreSQL 14 does not record the version");
      return "skipped";
    }
    await admin.query(
      "create database sorted template template0 locale_provider icu icu_locale 'und' encoding 'UTF8'",
    );
    await admin.query("update pg_database set datcollversion = '1' where datname = 'sorted'");
    const other = Object.assign(new URL(url), { pathname: "/sorted" });
    const pool = await testPool(t, { url: other.href });
    await migrate(pool, { schema });
    return { store: postgres(pool, { schema }) };
  },
  clock: async () => ({ aheadMs: -3_600_000 }),
  isolation: async ({ withSetting }) => ({
    store: await withSetting("default_transaction_isolation=serializable"),
  }),
};

test("the doctor finds each planted fault, and nothing else", async (t) => {
  // Its commits are safe, and no other test leaves transactions open. Autovacuum is on, but never removes a planted fault.
  const { url } = await ownServer(t, { fsync: "on", autovacuum_naptime: "1d" });
  for (const [code, plant] of Object.entries(faults)) {
    await t.test(code, async (t) => {
      const database = await testDatabase(t, { url });
      await installInbox(database);
      const { pool, schema } = database;
      const store = postgres(pool, { schema });
      assert.deepEqual(await doctor(store), []);
      const withSetting = async (setting: string): Promise<Store> =>
        postgres(await testPool(t, { url, options: `-c ${setting}` }), { schema });
      const planted = (await plant({ ...database, t, store, withSetting })) ?? {};
      if (planted === "skipped") return;
      await letTimePass(pool);
      const { aheadMs = 0, oldMs = 3_600_000, also = [], causes = [] } = planted;
      const found = await doctor(planted.store ?? store, { now: () => Date.now() + aheadMs, oldMs });
      assert.deepEqual(
        found.map((one) => one.code),
        [...also, code, ...causes],
      );
    });
  }

  await t.test(
    "inbox doctor says one line while everything works, and prints findings otherwise",
    async (t) => {
      const database = await testDatabase(t, { url });
      await installInbox(database);
      const { pool, schema } = database;
      const store = postgres(pool, { schema });
      const inbox = new TestRoute({ store, consumer });
      const run = (...args: string[]) =>
        runHere(["doctor", "--schema", schema, ...args], { env: { DATABASE_URL: url } });
      await inbox.process(message("1"), () => undefined);
      await inbox.accept(message("2"));
      const [begun, goOn] = [gate(), gate()];
      const work = inbox.work(() => {
        begun.open();
        return goOn.opened;
      });
      await begun.opened;
      // A process that was just started again has not reported yet.
      await reportProgress(store, reader, progress);
      await leaveSource(store, reader);
      const healthy = await run();
      assert.deepEqual([healthy.code, healthy.stdout], [0, ""]);
      assert.match(healthy.stderr, /^Nothing wrong with 127\.0\.0\.1:\d+\/postgres\. Checked: .+\.\n$/);
      assert.equal((await run("--json")).stdout, "[]\n");
      goOn.open();
      await work.stop();

      await inbox.accept(message("3"));
      assert.equal((await run("--json")).stdout, "[]\n");
      await letTimePass(pool);
      const { code, stdout } = await run("--json");
      const [finding] = JSON.parse(stdout) as Finding[];
      assert.deepEqual([code, finding?.code, finding?.commands], [3, "consumer-stopped", []]);
      assert.match(
        (await run()).stdout,
        /^consumer-stopped: No process is running for "accounting" \(1 message of the route events, for \d+m\)\.\n  \w/,
      );

      // Too few effects for relays to pause the destination.
      await requestEffect({ store, pool });
      await pool.query(
        "update waiting set state = 'scheduled', due_at = now(), last_failed_at = now() where queue = '>email'",
      );
      const counts = { sent: 0, failed: 1, inHand: 0, lastSentMs: undefined, lastError: "no answer" };
      const report = { destination: "email", producer: "orders", pausedForMs: undefined, ...counts };
      await reportDestinations(store, randomUUID(), [report], false);
      await letTimePass(pool);
      assert.match((await run()).stdout, /Relays cannot send to "email" \(1 effect, for \d+m\)/);
    },
  );
});

test("every finding has a planted fault", () => {
  assert.deepEqual(Object.keys(faults), Object.keys(checks));
});
