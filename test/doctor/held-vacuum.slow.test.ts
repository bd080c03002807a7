import assert from "node:assert/strict";
import { test } from "node:test";
import pg from "pg";
import { doctor, migrate, postgres } from "../../src/index.ts";
import { addToTally } from "../../src/store/tally.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { ownServer, testPool } from "../support/postgres.ts";
import { startReplicas } from "../support/replicas.ts";
import { until } from "../support/wait.ts";

const snapshot = "begin isolation level repeatable read; select 1";
const write = "begin; select pg_current_xact_id()";
const elsewhere = (url: string): string => Object.assign(new URL(url), { pathname: "/other" }).href;

async function session(t: Scope, url: string, sql: string) {
  const client = new pg.Client({ connectionString: url }).on("error", () => undefined);
  await client.connect();
  onTestEnd(t, () => client.end());
  const { rows } = await client.query<{ pid: number }>("select pg_backend_pid() as pid");
  await client.query(sql);
  return { client, pid: rows[0]!.pid };
}

/** An inbox whose doctor has a plain role. */
async function shop(t: Scope, url: string) {
  const admin = await testPool(t, { url });
  await admin.query("create role shop login password 'test'");
  await admin.query("create database other");
  await migrate(admin, { role: "shop" });
  const plain = Object.assign(new URL(url), { username: "shop", password: "test" }).href;
  const store = postgres(await testPool(t, { url: plain }));
  const found = async () => (await doctor(store)).find(({ code }) => code === "old-transaction");
  const traffic = () => addToTally(store, "shop", [{ producer: "bank", outcome: "applied", messages: 1 }]);
  return {
    admin,
    found,
    traffic,
    /** Leaves the counts that traffic would leave if it began now, and went on for this long. */
    async passes(minutes: number) {
      await admin.query("delete from inbox.tally");
      await admin.query(
        `insert into inbox.tally (minute, consumer, producer, outcome, messages)
         select date_trunc('minute', now()) - n * interval '1 minute', 'shop', 'bank', 'applied', 1 from generate_series(1, $1::int) n`,
        [minutes],
      );
      await traffic();
    },
    /** Checks the finding, follows its advice, and waits until the finding has ended. */
    async mend(problem: RegExp, on: pg.Pool | pg.Client = admin) {
      const finding = await found();
      assert.match(finding?.problem ?? "nothing", problem);
      for (const command of finding!.commands) await on.query(command);
      await until(found, (left) => left === undefined);
    },
  };
}

test("a plain role finds the transactions that hold back vacuum", async (t) => {
  const { url } = await ownServer(t, { max_prepared_transactions: "2", wal_level: "logical" });
  const { admin, found, traffic, passes, mend } = await shop(t, url);

  await t.test("a young snapshot is not a finding, on an idle or a busy server", async (t) => {
    await passes(120);
    await session(t, url, snapshot);
    assert.equal(await found(), undefined);
    for (let n = 0; n < 100; n++) await traffic();
    assert.equal(await found(), undefined);
    await passes(58);
    assert.equal(await found(), undefined);
  });

  await t.test("the old snapshot of another role is", async (t) => {
    const { pid } = await session(t, url, snapshot);
    await passes(62);
    await mend(new RegExp(`process ${pid} of the role`));
  });

  await t.test("the marks of a queue prove its age too", async (t) => {
    const { pid } = await session(t, url, snapshot);
    await admin.query(
      "insert into inbox.slot (queue, slot, next_at, next_xmax) values ('>mail', 0, now(), pg_current_xact_id())",
    );
    assert.equal(await found(), undefined);
    await admin.query("update inbox.slot set next_at = now() - interval '61 minutes'");
    await mend(new RegExp(`process ${pid} of the role`));
  });

  await t.test("an old writer is named, and not the young snapshots that have its id as xmin", async (t) => {
    const writer = await session(t, url, "select 1");
    const reader = await session(t, url, "select 1");
    await writer.client.query(write);
    await passes(62);
    await reader.client.query(snapshot);
    assert.match((await found())!.problem, new RegExp(`process ${writer.pid} of the role`));
  });

  await t.test("the transactions of another database are not a finding", async (t) => {
    await session(t, elsewhere(url), snapshot);
    await session(t, elsewhere(url), write);
    await passes(62);
    await session(t, url, snapshot);
    assert.equal(await found(), undefined);
  });

  await t.test("a long vacuum is not a finding", async (t) => {
    await admin.query(
      "create table big with (autovacuum_enabled = off) as select generate_series(1, 200000)",
    );
    const { client, pid } = await session(t, url, "set vacuum_cost_delay = 100; set vacuum_cost_limit = 1");
    const cancelled = assert.rejects(client.query("vacuum big"), { code: "57014" });
    await until(
      async () => (await admin.query("select from pg_stat_progress_vacuum where pid = $1", [pid])).rowCount,
    );
    await passes(62);
    const finding = await found();
    await admin.query("select pg_cancel_backend($1)", [pid]);
    await cancelled;
    assert.equal(finding, undefined);
  });

  await t.test("a logical slot is not a finding", async () => {
    await admin.query("select pg_create_logical_replication_slot('changes', 'pgoutput')");
    await passes(62);
    assert.equal(await found(), undefined);
  });

  await t.test("an old prepared transaction is, also without traffic", async (t) => {
    await session(t, url, `${write}; prepare transaction 'ann''s'`);
    assert.equal(await found(), undefined);
    const plain = Object.assign(new URL(url), { username: "shop", password: "test" }).href;
    const store = postgres(await testPool(t, { url: plain }));
    const old = async () =>
      (await doctor(store, { oldMs: 0 })).find(({ code }) => code === "old-transaction");
    const finding = await old();
    assert.match(finding?.problem ?? "nothing", /prepared transaction "ann's"/);
    await admin.query(finding!.commands[0]!);
    assert.equal(await old(), undefined);
  });
});

test("a plain role finds the standby or the slot that holds back vacuum", async (t) => {
  const replicas = await startReplicas("asynchronous");
  onTestEnd(t, () => replicas.stop());
  const [url, standbyUrl] = replicas.urls as [string, string];
  const { admin, found, traffic, passes, mend } = await shop(t, url);
  const standby = await testPool(t, { url: standbyUrl });
  const set = async (setting: string) => {
    await standby.query(`alter system set ${setting}`);
    await standby.query("select pg_reload_conf()");
  };
  /** Waits until the standby has told the primary that it needs no older rows than a new snapshot does. */
  async function caughtUp(column = "backend_xmin", view = "pg_stat_replication") {
    await set("hot_standby_feedback = on");
    const sql = `select from ${view} where ${column} = pg_snapshot_xmin(pg_current_snapshot())::xid`;
    await until(async () => (await admin.query(sql)).rowCount);
  }
  await set("wal_receiver_status_interval = 1");

  await t.test("a healthy standby is not a finding, idle or busy", async () => {
    await passes(120);
    await caughtUp();
    assert.equal(await found(), undefined);
    await traffic();
    assert.equal(await found(), undefined);
  });

  await t.test("a writer of another database is named if the standby passes its id on", async (t) => {
    const { pid } = await session(t, elsewhere(url), write);
    await passes(62);
    await caughtUp();
    await mend(new RegExp(`process ${pid} of the role`));
  });

  await t.test("an old snapshot on a standby without a slot", async (t) => {
    await caughtUp();
    await session(t, standbyUrl, snapshot);
    await passes(62);
    await mend(/standby "walreceiver" \(process \d+/, standby);
  });

  await t.test("an old snapshot on a standby with a slot", async (t) => {
    await admin.query("select pg_create_physical_replication_slot('reports')");
    await set("primary_slot_name = 'reports'");
    await caughtUp("xmin", "pg_replication_slots");
    assert.equal(await found(), undefined);
    await session(t, standbyUrl, snapshot);
    await passes(62);
    await mend(/standby of the replication slot "reports"/, standby);
  });

  await t.test("the slot of a standby that is gone", async () => {
    await caughtUp("xmin", "pg_replication_slots");
    replicas.cutReplication();
    await until(
      async () => (await admin.query("select from pg_replication_slots where not active")).rowCount,
    );
    assert.equal(await found(), undefined);
    await passes(62);
    await mend(/unused replication slot "reports"/);
  });
});
