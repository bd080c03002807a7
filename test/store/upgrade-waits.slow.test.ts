import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import type pg from "pg";
import { driverFor } from "../../src/store/drivers/detect.ts";
import { migrate, migrateSchema, printMigrations } from "../../src/store/schema/install.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { thisVersion } from "../../src/store/schema/check-schema.ts";
import { tablesAt } from "../../src/store/schema/lost-tables.ts";
import { sqlStatements } from "../../src/util/sql-text/lexer.ts";
import { laterRelease } from "./later-release.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase } from "../support/postgres.ts";
import { inTime, until } from "../support/wait.ts";
import { installOldSchema } from "../releases/old-schema.ts";

interface Session {
  readonly client: pg.PoolClient;
  readonly pid: number;
}

/** An old schema, and a migration tool with an open transaction. The upgrades after version 46 alter `worker`, `decision` and `slot`. */
async function outdated(t: TestContext, version = 46) {
  const { pool, schema } = await testDatabase(t, { max: 6 });
  if (version > 0) await installOldSchema({ pool, schema }, version);
  async function begin(sql = ""): Promise<Session> {
    const client = await pool.connect();
    onTestEnd(t, () => client.release(true));
    await client.query(`begin; ${sql}`);
    const { rows } = await client.query<{ pid: number }>("select pg_backend_pid() as pid");
    return { client, pid: rows[0]!.pid };
  }
  const blocks = ({ pid }: Session) =>
    until(async () => {
      const sql = "select from pg_stat_activity where $1 = any (pg_blocking_pids(pid))";
      return (await pool.query(sql, [pid])).rowCount;
    });
  const script = await printMigrations({ schema, transaction: false });
  const toolSession = await begin();
  return { pool, schema, begin, blocks, script, toolSession, tool: toolSession.client };
}

const versionIn = async (client: pg.Pool | pg.PoolClient): Promise<unknown> =>
  (await client.query<{ max: number }>("select max(version) from migration")).rows[0]!.max;

describe("an upgrade behind another transaction", { concurrency: 3 }, () => {
  test("the script locks only the tables that its missing upgrades alter", async (t) => {
    const { begin, script, tool } = await outdated(t);
    await begin("select from log, source, tally, replay");
    await inTime("the script", tool.query(script));
    assert.equal(await versionIn(tool), thisVersion.schemaVersion);
  });

  test("the script steps aside for traffic, and finishes after the report", async (t) => {
    const { pool, begin, blocks, script, tool } = await outdated(t);
    const report = await begin("select from slot");
    await tool.query("create table invoices ()");
    const upgraded = tool.query(script);
    await blocks(report);
    await inTime("traffic", pool.query("select from worker, decision, slot"));
    await report.client.query("commit");
    await upgraded;
    assert.equal(await versionIn(tool), thisVersion.schemaVersion);
    assert.deepEqual((await tool.query("show lock_timeout")).rows, [{ lock_timeout: "0" }]);
  });

  test("the script gives up, and names the table, the process and the way out", async (t) => {
    const { pool, begin, script, tool } = await outdated(t);
    const { pid } = await begin("select from slot");
    await assert.rejects(inTime("the script", tool.query(script)), {
      code: "55P03",
      message: new RegExp(`^Table slot .*pid ${pid}\\b.*Nothing was changed.*inbox migrate`),
    });
    assert.equal(await versionIn(pool), 46);
  });

  test("a client that goes on after an error commits nothing", async (t) => {
    const { pool, schema, begin, script, tool } = await outdated(t);
    const report = await begin("select from slot");
    const starts = sqlStatements(script).map(([first]) => first!.at);
    for (const [n, start] of starts.entries())
      await tool
        .query(`savepoint s; ${script.slice(start, starts[n + 1])}`)
        .catch(() => tool.query("rollback to s"));
    await assert.rejects(tool.query("commit"), /without an error/);
    await report.client.query("commit");
    const { from, to } = await migrate(pool, { schema });
    assert.deepEqual([from, to], [46, thisVersion.schemaVersion]);
  });

  test("outside a transaction, the script's first statement fails", async (t) => {
    const { pool, script } = await outdated(t, 0);
    await assert.rejects(pool.query(script.slice(0, sqlStatements(script)[1]![0]!.at)), /in one transaction/);
  });

  test("the script can run twice in one transaction, also after a failed try in a savepoint", async (t) => {
    const { pool, script, tool } = await outdated(t);
    await assert.rejects(tool.query(`savepoint s; create table stretch (); ${script}`), { code: "42P07" });
    await tool.query(`rollback to s; ${script}; ${script}; commit`);
    assert.equal(await versionIn(pool), thisVersion.schemaVersion);
  });

  test("the script gives up as soon if a page waits for an earlier migration in its transaction", async (t) => {
    const { pool, begin, blocks, script, tool, toolSession } = await outdated(t);
    await pool.query("create table orders as select 1 as total");
    await begin("select from slot");
    await tool.query("alter table orders add note text");
    const page = pool.query("update orders set total = 2");
    await blocks(toolSession);
    await assert.rejects(inTime("the script", tool.query(script)), {
      code: "55P03",
      message: /Nothing was changed/,
    });
    await tool.query("rollback");
    await page;
  });

  test("from the previous release, the script waits only for the tables that get a column or an index", async (t) => {
    const { begin, blocks, script, tool } = await outdated(t, thisRelease().previous.schemaVersion);
    const tables = tablesAt(thisRelease().previous.schemaVersion).filter(
      (table) => !["migration", "waiting", "worker", "declared_route", "quarantine"].includes(table),
    );
    await begin(`select from ledger, seen limit 0; lock table ${tables.join()} in row exclusive mode`);
    const writer = await begin("lock table waiting in row exclusive mode");
    const upgraded = tool.query(script);
    await blocks(writer);
    await writer.client.query("commit");
    await upgraded;
    assert.equal(await versionIn(tool), thisVersion.schemaVersion);
  });

  for (const version of [0, 46, 51])
    test(`the script leaves the session's timeouts as it found them, from version ${version}`, async (t) => {
      const { script, tool } = await outdated(t, version);
      const timeouts = async () =>
        (await tool.query<object>("select name, setting from pg_settings where name like '%timeout'")).rows;
      await tool.query(
        "set lock_timeout = '7s'; set local statement_timeout = '5min'; set local idle_in_transaction_session_timeout = '1h'",
      );
      const before = await timeouts();
      for (const run of ["first", "second"]) {
        await tool.query(script);
        assert.deepEqual(await timeouts(), before, run);
      }
    });

  test("the script waits for another migration for longer than the session's statement_timeout", async (t) => {
    const { pool, schema, begin, script, tool, toolSession } = await outdated(t);
    const other = await begin(
      `select pg_advisory_xact_lock(hashtextextended('transactional-inbox ${schema}', 0))`,
    );
    await tool.query("set local statement_timeout = '2s'");
    const upgraded = tool.query(script);
    const waited =
      "select from pg_locks where pid = $1 and clock_timestamp() - waitstart > interval '2500 ms'";
    await Promise.race([upgraded, until(async () => (await pool.query(waited, [toolSession.pid])).rowCount)]);
    await other.client.query("commit");
    await upgraded;
    assert.equal(await versionIn(tool), thisVersion.schemaVersion);
  });

  test("the script commits if a handler holds its table and waits for the rows of an earlier migration", async (t) => {
    const { pool, begin, blocks, script, tool } = await outdated(t);
    await pool.query("create table orders as select 1 as total");
    await tool.query("update orders set total = 0");
    const handler = await begin("select from slot");
    // Only the handler looks for the deadlock, and only after the script's first try.
    await tool.query("set local deadlock_timeout = '1h'");
    const upgraded = inTime("the script", tool.query(script));
    await blocks(handler);
    await assert.rejects(inTime("the handler", handler.client.query("update orders set total = 2")), {
      code: "40P01",
    });
    await upgraded;
    assert.equal(await versionIn(tool), thisVersion.schemaVersion);
  });

  test("the script lets traffic through while it waits for a vacuum", async (t) => {
    const { pool, begin, blocks, script, tool } = await outdated(t);
    const vacuum = await begin("lock table slot in share update exclusive mode");
    const upgraded = tool.query(script);
    await blocks(vacuum);
    await pool.query("begin; lock table worker, decision, slot in row exclusive mode nowait; commit");
    await vacuum.client.query("commit");
    await upgraded;
  });

  test("the script fails if it waits for a lock outside its tables", async (t) => {
    const { begin, script, tool } = await outdated(t);
    await begin("insert into migration (version, name, oldest_release) values (47, 'held', '0.1.0')");
    await assert.rejects(inTime("the script", tool.query(script)), { code: "55P03" });
  });

  test("the script's wait for another migration has a limit if the tool has changed something", async (t) => {
    const { schema, begin, script, tool } = await outdated(t);
    await begin(`select pg_advisory_xact_lock(hashtextextended('transactional-inbox ${schema}', 0))`);
    await tool.query("create table orders ()");
    await assert.rejects(inTime("the script", tool.query(script.replace("'1min'", "'1s'"))), {
      code: "55P03",
    });
  });

  test("migrate steps aside if an upgrade waits for a lock outside its tables", async (t) => {
    const { pool, schema, begin, blocks } = await outdated(t, 0);
    await migrate(pool, { schema });
    const index = await begin("lock table tally in share mode");
    const next = laterRelease({
      note: ["alter table inbox.slot add column note text", "delete from inbox.tally"],
    });
    const migrated = migrateSchema(driverFor(pool), { schema }, next);
    await blocks(index);
    await inTime("traffic", pool.query("select from slot")).finally(() => index.client.query("commit"));
    assert.deepEqual((await migrated).applied, ["note", "functions"]);
  });

  test("behind a report, migrate commits each upgrade by itself, and the functions with the last", async (t) => {
    const { pool, schema, begin } = await outdated(t, 0);
    await migrate(pool, { schema });
    const report = await begin("select from tally");
    const next = laterRelease({
      first: ["alter table inbox.slot add column note text"],
      second: ["alter table inbox.tally add column note text"],
    });
    const migrated = migrateSchema(driverFor(pool), { schema }, next);
    await until(async () => (await versionIn(pool)) === thisVersion.schemaVersion + 1).finally(() =>
      report.client.query("commit"),
    );
    assert.deepEqual((await migrated).applied, ["first", "second", "functions"]);
  });

  test("migrate commits no part of an upgrade from before the previous release", async (t) => {
    const { pool, schema, begin, blocks } = await outdated(t);
    const report = await begin("select from slot");
    const migrated = migrate(pool, { schema });
    await blocks(report);
    // This returns when the first try has ended.
    await pool.query("select from slot");
    await blocks(report);
    assert.equal(await versionIn(pool).finally(() => report.client.query("commit")), 46);
    assert.equal((await migrated).to, thisVersion.schemaVersion);
  });
});
