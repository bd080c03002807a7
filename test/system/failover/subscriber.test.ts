import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import { migrate } from "../../../src/index.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";

const read = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const page = read("docs/operations/upgrading.md");

test("with the SQL of docs/operations/upgrading.md, a subscriber finds attempts by an index", async (t) => {
  const recipe = read("examples/database/publish-attempts.sql");
  const [from, to] = await Promise.all([
    ownServer(t, { wal_level: "logical" }),
    ownServer(t, { wal_retrieve_retry_interval: "100" }),
  ]);
  const [old, copy] = [await testPool(t, { url: from.url }), await testPool(t, { url: to.url })];
  await Promise.all([migrate(old), migrate(copy)]);
  // Attempts may have no digest, and two may be equal.
  const add = `insert into inbox.attempt (at, digest, queue, outcome)
               select now(), case when n % 2 = 0 then gen_random_uuid() end, 'q' || n % 5, 'failed' from generate_series(1, 1000) n`;
  await old.query(add);
  for (const pool of [old, copy])
    for (const statement of recipe.split(";").filter((one) => one.trim() !== "")) await pool.query(statement);
  await copy.query(/truncate inbox\.[^`]+/.exec(page)![0]);
  await old.query("create publication everything for all tables");
  await copy.query(`create subscription move connection '${from.url}' publication everything`);
  const copying = "select from pg_subscription_rel where srsubstate not in ('s', 'r')";
  await until(async () => (await copy.query(copying)).rowCount === 0);

  await old.query(add);
  await old.query("update inbox.attempt set error = 'erased' where queue = 'q1'");
  await old.query("delete from inbox.attempt where queue = 'q2'");
  const figures = `select n_tup_upd::int as updated, n_tup_del::int as deleted, seq_tup_read::int as scanned
                     from pg_stat_user_tables where relid = 'inbox.attempt'::regclass`;
  const seen = await until(
    async () => {
      // The subscriber reports its counts when it has something to apply.
      await old.query("update inbox.housekeeping set deleted = deleted + 1");
      return (await copy.query<{ deleted: number }>(figures)).rows[0]!;
    },
    ({ deleted }) => deleted === 400,
  );
  assert.deepEqual(seen, { updated: 400, deleted: 400, scanned: 0 });
  const all = "select a::text from inbox.attempt a order by 1";
  assert.deepEqual((await copy.query(all)).rows, (await old.query(all)).rows);
  await copy.query("drop subscription move");
});
