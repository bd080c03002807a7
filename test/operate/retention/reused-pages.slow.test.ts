import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { migrate, postgres } from "../../../src/index.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { caughtUp, cleanupOf, hour } from "./cleanup-case.ts";

const perDay = 1_000;
const day = 24 * hour;

/** For each table: its time, and how the rows of `made` get into it. */
const tables: Record<string, readonly [time: string, insert: string]> = {
  effect: ["requested_at", "(digest, position, requested_at, fingerprint) select f, -n, at, uuid_send(f)"],
  attempt: ["at", "(at, digest, queue, outcome, message_id) select at, f, '>there', 'sent', f"],
  effect_key: ["", "(digest, family, shares_id) select f, f, false"],
  message: ["processed_at", "select m, at, null, null, 'accounting', '', 'p', m, 'b', '', uuid_send(m)"],
  response: ["answered_at", "select m, 'accounting', 200, null, '{}', uuid_send(m), at"],
  inbox_history: [
    "handled_at",
    "select m, at, 'applied', 'accounting', 'orders', '', 'p', m, null, null, null, '', 'b', '', null, '{}', ''",
  ],
  quarantine: [
    "decided_at",
    `(position, digest, status, first_failed_at, attempts, payload_bytes, queue, producer, message_id, fingerprint, fingerprint_mode,
      code, error, error_shape, error_group, decided_at)
     select -n, m, 'retried', at, 1, 0, 'accounting', 'p', m, '', 'b', 'c', '', '', '', at`,
  ],
};

/** A server without autovacuum, on which ids and effects are kept for 30 days. */
async function oldService(t: TestContext) {
  const { url } = await ownServer(t, { autovacuum: "off" });
  const watcher = await testPool(t, { url, max: 1 });

  /** A session has reported its blocks once it has ended. */
  async function session<T>(work: (pool: pg.Pool) => Promise<T>): Promise<T> {
    const pool = new pg.Pool({ connectionString: url, options: "-c search_path=inbox" });
    const answer = await work(pool).finally(() => pool.end());
    const others =
      "select from pg_stat_activity where backend_type = 'client backend' and pid <> pg_backend_pid()";
    await until(async () => (await watcher.query(others)).rowCount === 0);
    return answer;
  }
  const run = (sql: string) => session((pool) => pool.query(sql));
  const count = async (from: string) => (await run(`select from ${from}`)).rowCount;
  const figures = async (figure: string): Promise<Record<string, number>> => {
    const sql = `select json_object_agg(relname, ${figure}) as all from pg_statio_user_tables where relname = any ($1)`;
    return (await watcher.query<{ all: Record<string, number> }>(sql, [Object.keys(tables)])).rows[0]!.all;
  };
  const keep = (days: number) =>
    session(async (pool) => {
      for (const scope of [{ consumer: "accounting" }, "effects"] as const)
        await setWindow(postgres(pool), scope, days * day, { by: "test", why: "test" });
    });

  /** Adds the rows of the days between two ages. */
  const add = (from: number, to: number, names = Object.keys(tables)) =>
    run(
      `create temp table made as
       select n, gen_random_uuid() as f, gen_random_uuid() as m, now() - (${from} - n / ${perDay}.0) * interval '1 day' as at
         from generate_series(1, ${(from - to) * perDay}) n;
       ${names.map((name) => `insert into ${name} ${tables[name]![1]} from made`).join(";")}`,
    );

  /** Runs the first cleanup of a day, and resolves with the blocks that it read of each table, without its indexes. */
  async function clean(): Promise<Record<string, number>> {
    const before = await figures("heap_blks_read + heap_blks_hit");
    await session(async (pool) => {
      await pool.query("update housekeeping set finished_at = null");
      await cleanupOf(postgres(pool)).once();
    });
    const after = await figures("heap_blks_read + heap_blks_hit");
    return Object.fromEntries(Object.entries(after).map(([name, read]) => [name, read - before[name]!]));
  }

  await session(async (pool) => {
    await migrate(pool);
    await caughtUp(pool, { sinceHours: 24 * 100 });
  });
  await keep(30);
  return { run, count, figures, keep, add, clean };
}

test("in the third month, a cleanup reads about what it deletes of each table", async (t) => {
  const { run, count, figures, keep, add, clean } = await oldService(t);
  // Each month begins in the pages that the month before has left.
  for (const age of [89, 59]) {
    await add(age, age - 29);
    await run("vacuum");
    const old = Object.entries(tables).map(
      ([name, [time]]) =>
        `delete from ${name} where ${time ? `${time} < now() - interval '31 days'` : "true"}`,
    );
    await run(old.join(";"));
    await run("vacuum (truncate false)");
  }
  await add(29, 0);
  await run("vacuum analyze");
  const pages = await figures("pg_relation_size(relid) / 8192");
  const first = await clean();
  await clean();
  await run("vacuum");
  const idle = await clean();
  await keep(28);
  const busy = await clean();
  for (const [name, blocks] of Object.entries({ pages, first, idle, busy }))
    t.diagnostic(`${name}: ${JSON.stringify(blocks)}`);

  // The last pages of a table are always read, and each deleted row is fetched up to four times.
  const above = (blocks: Record<string, number>, most: number) =>
    Object.entries(blocks).filter(([, read]) => read > most);
  assert.deepEqual(above(idle, 40), []);
  assert.deepEqual(above(busy, 4 * perDay), []);
  assert.ok(first.effect! < 3 * pages.effect! + 4 * perDay, "No part reads other pages than its own.");
  for (const name of ["effect", "attempt", "message", "response", "inbox_history"])
    assert.equal(await count(`${name} where ${tables[name]![0]} < now() - interval '28 days 1 hour'`), 0);
});

test("old effects go after a rewrite of their table, and when their last attempt is old", async (t) => {
  const { run, count, keep, add, clean } = await oldService(t);
  await add(5, 0, ["effect"]);
  await add(29, 24, ["effect"]);
  await add(5, 0, ["effect"]);
  await clean();
  // The older effects move into pages that were noted as young.
  await run("delete from effect where ctid < '(45,0)'");
  await run("vacuum full effect");
  await run(`insert into attempt (at, digest, queue, outcome)
             select now() - interval '15 days', digest, '>there', 'sent' from effect order by requested_at limit 1`);
  const older = "effect where requested_at < now() - interval '10 days'";
  await keep(20);
  await clean();
  assert.equal(await count(older), 1);
  await keep(10);
  await clean();
  assert.equal(await count(older), 0);
});

test("responses, attempts and discarded ids without an applied message go from pages that were noted before", async (t) => {
  const { run, count, keep, add, clean } = await oldService(t);
  await add(25, 20, ["response", "attempt"]);
  await add(25, 20, ["message", "quarantine"]);
  await run(`update attempt set queue = 'accounting', outcome = 'failed';
             update quarantine set status = 'discarded'; update message set processed_at = null`);
  const left = async () => [await count("response"), await count("attempt"), await count("message")];
  await clean();
  assert.deepEqual(await left(), [5 * perDay, 5 * perDay, 5 * perDay]);
  await keep(10);
  await clean();
  assert.deepEqual(await left(), [0, 0, 0]);
  const { quarantine } = await clean();
  assert.ok(quarantine! <= 40, `It read ${quarantine} blocks of entries whose ids are gone.`);
});
