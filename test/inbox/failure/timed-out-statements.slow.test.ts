import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { codeOf, ignore } from "../../../src/errors.ts";
import { postgres, sql, statement, type MessageHandler } from "../../../src/index.ts";
import { subjectNames } from "../../orm/subjects.ts";
import { testOrm } from "../../orm/test-orm.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { pgbouncerPath, startPgbouncer } from "../../support/pgbouncer.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";
import { inTime, until } from "../../support/wait.ts";
import { message, testInbox } from "../support.ts";

const handlerTimeoutMs = 500;

/** Each pool has one connection, so a handler fills it. */
const pools = {
  pg: (url: string) => new pg.Pool({ connectionString: url, max: 1 }),
  "postgres.js": (url: string, prepare: boolean) => postgresJs(url, { max: 1, prepare }),
  "postgres.js 4": (url: string, prepare: boolean) => postgresJs4(url, { max: 1, prepare }),
};

async function impatient(t: TestContext, driver: keyof typeof pools, isPooled = false) {
  const { url, schema, pool, inboxWith } = await testInbox(t);
  await pool.query("insert into account values (1, 0)");
  const own = pools[driver](isPooled ? await startPgbouncer(t, url) : url, !isPooled);
  onTestEnd(t, () => (own instanceof pg.Pool ? own.end() : own.end({ timeout: 1 })));
  const inbox = inboxWith({ store: postgres(own as never, { schema }), handlerTimeoutMs });
  return {
    pool,
    inbox,
    credit: `update ${schema}.account set balance = balance + 5`,
    process: (handler: MessageHandler, id = "m") =>
      inTime("the outcome", inbox.process(message(id), handler)),
    /** Resolves with the balance once the row is free. */
    balance: () =>
      until(
        async () =>
          (await pool.query<{ balance: string }>("select balance from account for update skip locked"))
            .rows[0]?.balance,
      ),
  };
}

for (const driver of Object.keys(pools) as (keyof typeof pools)[]) {
  for (const isPooled of [false, true])
    test(`${driver}: the timeout frees the locks of a running statement, pooler: ${isPooled}`, async (t) => {
      if (isPooled && !requireOrSkip(t, pgbouncerPath() !== undefined, "pgbouncer is not installed")) return;
      const { credit, process, balance } = await impatient(t, driver, isPooled);
      // The COMMIT travels behind a returned statement, so after a closed connection its result is unknown.
      const afterClose = driver === "pg" && isPooled ? "commit-unknown" : "handler-timeout";
      const ways: [MessageHandler, string][] = [
        [
          async (_, { tx }) => void [await tx.query(credit), await tx.query("select pg_sleep(600)")],
          "handler-timeout",
        ],
        [(_, { tx }) => void [tx.query(credit), tx.query("select pg_sleep(600)")], "floating-query"],
        [() => [statement(credit), sql`select pg_sleep(600)`], afterClose],
      ];
      for (const [at, [handler, code]] of ways.entries()) {
        const { error } = await process(handler, `m${at}`);
        assert.deepEqual([codeOf(error), await balance()], [code, "0"]);
      }
      assert.equal((await process(() => statement(credit), "m0")).outcome, "applied");
      assert.equal(await balance(), "5");
    });

  test(`${driver}: the timeout does not cancel a slow commit`, async (t) => {
    const { pool, credit, process, balance } = await impatient(t, driver);
    await pool.query(`
      create function slow() returns trigger language plpgsql as 'begin perform pg_sleep(2); return null; end';
      create constraint trigger slow after update on account initially deferred for each row execute function slow()`);
    const returned = await process(() => statement(credit), "returned");
    const awaited = await process(async (_, { tx }) => void (await tx.query(credit)), "awaited");
    assert.deepEqual([returned.outcome, awaited.outcome, await balance()], ["applied", "applied", "10"]);
  });

  test(`${driver}: a timeout without a running statement leaves the connection to the next message`, async (t) => {
    const { process } = await impatient(t, driver);
    const pids = new Set<unknown>();
    const waiting =
      (ms: number): MessageHandler =>
      async (_, { tx }) => {
        pids.add((await tx.query("select pg_backend_pid() as pid")).rows[0]!["pid"]);
        await sleep(ms);
      };
    assert.equal(codeOf((await process(waiting(2 * handlerTimeoutMs))).error), "handler-timeout");
    await sleep(3 * handlerTimeoutMs);
    assert.deepEqual([(await process(waiting(0))).outcome, pids.size], ["applied", 1]);
  });
}

test("a statement that catches the cancel loses its session", async (t) => {
  const { credit, process, balance } = await impatient(t, "pg");
  const { error } = await process(async (_, { tx }) => {
    await tx.query(credit);
    await tx.query(
      "do 'begin perform pg_sleep(600); exception when query_canceled then perform pg_sleep(600); end'",
    );
  });
  assert.deepEqual([codeOf(error), await balance()], ["handler-timeout", "0"]);
});

test("the timeout ends a statement of a dry run", async (t) => {
  const { inbox } = await impatient(t, "pg");
  const { answer } = await inTime(
    "the dry run",
    inbox.dryRun(message("m"), (_, { tx }) => tx.query("select pg_sleep(600)")),
  );
  assert.equal(answer.kind === "failed" && answer.code, "handler-timeout");
});

for (const name of subjectNames)
  test(`${name}: the timeout frees the locks of a handler that waits for a row`, async (t) => {
    const { inboxWith, store, orm, add, pool, balance } = await testOrm(t, name);
    const inbox = inboxWith({ store, orm, handlerTimeoutMs: 1_000 });
    await pool.query("insert into account values ('held', 0)");
    const holder = await pool.connect();
    onTestEnd(t, () => holder.release(true));
    await holder.query("begin; select from account where id = 'held' for update");
    const credit: MessageHandler = async (_, { db }) => {
      await add(db, "a");
      await (db as { flush?(): Promise<void> }).flush?.();
    };
    const ways: MessageHandler[] = [
      async (given, context) => void [await credit(given, context), await add(context.db, "held")],
      async (given, context) => (await credit(given, context), sql`select pg_sleep(600)::text`),
    ];
    for (const handler of ways) {
      const { error } = await inTime("the outcome", inbox.process(message("m"), handler));
      assert.equal(codeOf(error), "handler-timeout");
      await until(
        async () =>
          (await pool.query("select from account where id = 'a' for update skip locked")).rowCount === 1,
      );
    }
    await holder.query("rollback").catch(ignore);
    assert.deepEqual([(await inbox.process(message("m"), credit)).outcome, await balance()], ["applied", 1]);
  });
