import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import type pg from "pg";
import { driverFor } from "../../src/store/drivers/detect.ts";
import { migrateSchema, printMigrations } from "../../src/store/schema/install.ts";
import { thisRelease } from "../../src/store/schema/release.ts";
import { step } from "../../src/store/schema/step.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase } from "../support/postgres.ts";
import { inTime, until } from "../support/wait.ts";

interface Session {
  readonly client: pg.PoolClient;
  readonly pid: number;
}

/** A schema of 0.11.0, whose next steps alter `worker`, `decision` and `slot`, and a migration tool with an open transaction. */
async function outdated(t: TestContext) {
  const { pool, schema } = await testDatabase(t, { max: 6 });
  const steps = thisRelease.steps.slice(0, 46);
  await migrateSchema(driverFor(pool), { schema }, { version: "0.11.0", steps });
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
  return { pool, schema, steps, begin, blocks, script, toolSession, tool: toolSession.client };
}

const versionIn = async (client: pg.Pool | pg.PoolClient): Promise<unknown> =>
  (await client.query<{ max: number }>("select max(version) from migration")).rows[0]!.max;

describe("an upgrade behind another transaction", { concurrency: 3 }, () => {
  test("the script locks only the tables that its missing steps alter", async (t) => {
    const { begin, script, tool } = await outdated(t);
    await begin("select from log, source, tally, replay");
    await inTime("the script", tool.query(script));
    assert.equal(await versionIn(tool), thisRelease.steps.length);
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
    assert.equal(await versionIn(tool), thisRelease.steps.length);
    assert.deepEqual((await tool.query("show lock_timeout")).rows, [{ lock_timeout: "0" }]);
  });

  test("the script gives up, and names the table, the process and the way out", async (t) => {
    const { pool, begin, script, tool } = await outdated(t);
    const { pid } = await begin("select from slot");
    await assert.rejects(
      inTime("the script", tool.query(script.replace(/(?<=give_up .*)1 minute/, "1 second"))),
      {
        code: "55P03",
        message: new RegExp(`^Table slot .*pid ${pid}\\b.*Nothing was changed.*inbox migrate`),
      },
    );
    assert.equal(await versionIn(pool), 46);
  });

  for (const [held, migration] of [
    ["table", "alter table orders add note text"],
    ["rows", "update orders set total = 0"],
  ])
    for (const when of ["before", "during"])
      test(`the script gives up soon if a page waits for the ${held} of an earlier migration ${when} its first try`, async (t) => {
        const { pool, begin, blocks, script, tool, toolSession } = await outdated(t);
        await pool.query("create table orders as select 1 as total");
        const report = await begin("select from slot");
        await tool.query(migration!);
        await pool.query("create table period_lock ()");
        const openPage = () => pool.query("select from period_lock; update orders set total = 2");
        let page = when === "before" ? openPage() : undefined;
        if (page !== undefined) await blocks(toolSession);
        const sooner = script.replace(/(?<=give_up .*)1 minute/, "1 hour").replaceAll("'10 s'", "'1 s'");
        const failed = assert.rejects(inTime("the script", tool.query(sooner)), {
          code: "55P03",
          message: /Nothing was changed\. Others are waiting for an earlier migration/,
        });
        if (page === undefined) await blocks(report);
        page ??= openPage();
        await failed.finally(() => tool.query("rollback"));
        await page;
      });

  for (const [waiter, statement] of [
    ["another replica's Knex", "update knex_migrations_lock set is_locked = 1 where is_locked = 0"],
    ["a concurrent index build", "create index concurrently on orders (total)"],
  ])
    test(`the script does not take ${waiter} for traffic that waits`, async (t) => {
      const { pool, begin, blocks, script, tool, toolSession } = await outdated(t);
      await pool.query("create table knex_migrations_lock as select 0 as is_locked");
      await pool.query("create table orders as select 1 as total");
      const report = await begin("select from slot");
      await tool.query("update knex_migrations_lock set is_locked = 1 where is_locked = 0");
      const sooner = script.replace(/(?<=give_up .*)1 minute/, "10 second").replaceAll("'10 s'", "'1 s'");
      const failed = assert.rejects(inTime("the script", tool.query(sooner)), {
        message: /Nothing was changed\. End any transaction that stays open/,
      });
      await blocks(report);
      const waited = pool.query(statement!);
      await blocks(toolSession);
      await failed.finally(() => tool.query("rollback"));
      await waited;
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
    assert.equal(await versionIn(tool), thisRelease.steps.length);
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

  test("the script fails if a step waits for a lock outside its tables", async (t) => {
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

  test("migrate steps aside if a step waits for a lock outside its tables", async (t) => {
    const { pool, schema, steps, begin, blocks } = await outdated(t);
    const index = await begin("lock table tally in share mode");
    const note = step("note", ["slot"], "comment on table inbox.tally is 'Counts.';");
    const migrated = migrateSchema(
      driverFor(pool),
      { schema },
      { version: "98.0.0", steps: [...steps, note] },
    );
    await blocks(index);
    await inTime("traffic", pool.query("select from slot")).finally(() => index.client.query("commit"));
    assert.deepEqual((await migrated).applied, ["note"]);
  });
});
