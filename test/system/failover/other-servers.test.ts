import assert from "node:assert/strict";
import test from "node:test";
import { migrate, postgres, quarantine } from "../../../src/index.ts";
import { LogNotes } from "../../../src/store/logs/settled-records.ts";
import { reportUse } from "../../../src/store/retention/report-use.ts";
import { rotateLedger } from "../../../src/store/retention/rotate-ledger.ts";
import { message } from "../../inbox/support.ts";
import { keepLog } from "../../support/log.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { TestRoute } from "../../support/route.ts";
import { until } from "../../support/wait.ts";

test("after a move by logical replication, rotated ids are known and waiting messages keep their order", async (t) => {
  const [from, to] = await Promise.all([
    ownServer(t, { wal_level: "logical" }),
    ownServer(t, { wal_retrieve_retry_interval: "100" }),
  ]);
  const [old, moved] = [await testPool(t, { url: from.url }), await testPool(t, { url: to.url })];
  await Promise.all([migrate(old), migrate(moved)]);
  const { logger } = keepLog();
  const before = new TestRoute({ store: postgres(old), consumer: "accounting", logger });
  await before.process(message("applied"), () => []);
  await rotateLedger(postgres(old), { windowMs: 1, skewMs: 0, lockTimeoutMs: 60_000 });
  await before.process(message("bad"), () => quarantine("no"));
  await before.accept(message("first", { key: "k" }));
  await old.query("create publication everything for all tables");
  await old.query("delete from inbox.attempt");
  await moved.query("truncate inbox.migration, inbox.retention_guard, inbox.housekeeping");
  await moved.query(`create subscription move connection '${from.url}' publication everything`);
  await until(
    async () =>
      (await moved.query("select from pg_subscription_rel where srsubstate not in ('s', 'r')")).rowCount ===
      0,
  );
  await moved.query("alter subscription move disable");

  const after = new TestRoute({ store: postgres(moved), consumer: "accounting", logger });
  assert.equal((await after.process(message("applied"), () => [])).outcome, "duplicate");
  await after.accept(message("second", { key: "k" }));
  assert.equal((await after.process(message("worse"), () => quarantine("no"))).outcome, "rejected");
  const order: string[] = [];
  await after.work(({ id }) => void order.push(id), { untilDrained: true }).finished;
  assert.deepEqual(order, ["first", "second"]);
});

test("a restart changes the history of a run only if a note is gone, or if the server refuses WAL functions", async (t) => {
  const server = await ownServer(t);
  const pool = await testPool(t, { url: server.url });
  await migrate(pool);
  const store = postgres(pool);
  const notes = new LogNotes(store, "accounting");
  async function survivesRestart(statement: string): Promise<boolean> {
    const { history } = await notes.known([]);
    await notes.note([{ log: "log", offset: 9n, digest: "d", history }]);
    await pool.query(statement);
    await server.restart();
    return (await until(() => notes.known([]).catch(() => undefined)))?.history === history;
  }
  assert.equal(await survivesRestart("select"), true);
  assert.equal(await survivesRestart("update inbox.log set settled_offset = 3"), false);

  for (const [name, type, code] of [
    ["pg_current_wal_insert_lsn", "pg_lsn", "object_not_in_prerequisite_state"],
    ["pg_last_xact_replay_timestamp", "timestamptz", "feature_not_supported"],
  ])
    await pool.query(`alter function pg_catalog.${name} rename to real_${name};
      create function pg_catalog.${name}() returns ${type} language plpgsql as $$ begin raise ${code}; end $$`);
  assert.equal(await survivesRestart("select"), false);
  assert.equal(
    (await reportUse(store, "accounting", { retentionMs: Infinity, fromQueue: true })).lost,
    undefined,
  );
});
