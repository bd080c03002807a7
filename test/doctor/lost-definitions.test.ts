import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type pg from "pg";
import { doctor } from "../../src/index.ts";
import { mikroOrm } from "../../src/orm/mikro-orm.ts";
import { functionNames, viewNames } from "../../src/store/doctor/lost-definitions.ts";
import { runHere } from "../cli/in-process.ts";
import { message, shop } from "../consumer/support.ts";
import { TestRoute } from "../support/route.ts";

test("the doctor names lost views and functions, and the guide's query brings them back", async (t) => {
  const { pool, url, store } = await shop(t);
  const column = async (sql: string) =>
    (await pool.query<{ name: string }>(sql)).rows.map(({ name }) => name).sort();
  assert.deepEqual(
    await column(
      "select proname as name from pg_proc where pronamespace = 'inbox'::regnamespace and (prosrc <> '' or prosqlbody is not null)",
    ),
    functionNames().toSorted(),
    "Run npm run schema.",
  );
  assert.deepEqual(
    await column("select viewname as name from pg_views where schemaname = 'inbox'"),
    viewNames,
  );
  const recipe = readFileSync("examples/database/copy-definitions.sql", "utf8");
  const copied = (await pool.query(recipe)) as unknown as pg.QueryResult<Record<string, string>>[];
  const said = async () => (await runHere(["doctor"], { env: { DATABASE_URL: url } })).stderr;
  await pool.query("drop view inbox.seen");
  await doctor(store);
  await pool.query("drop view inbox.ledger, inbox.any_entry; drop function inbox.claim");
  assert.match(await said(), /view ledger.*function claim.*do not drop the schema/);
  await pool.query(
    `drop function if exists ${functionNames()
      .map((name) => `inbox.${name}`)
      .join()}`,
  );
  assert.match(await said(), /has lost views or functions/);
  await pool.query(copied.flatMap(({ rows }) => rows.flatMap((row) => Object.values(row))).join("\n"));
  await doctor(store);
  const { outcome } = await new TestRoute({ store, consumer: "shop" }).process(message("1"), () => undefined);
  assert.equal(outcome, "applied");
});

test("MikroORM 7 gets a warning until its settings also keep views and functions", () => {
  const warningOf = (schemaGenerator: object) => {
    const orm = { em: { getConnection: () => ({}) }, config: { getAll: () => ({ schemaGenerator }) } };
    return mikroOrm.schemaWarning!(orm as never, "public");
  };
  const safe = { skipTables: ["message"], skipViews: viewNames, ignoreRoutines: true };
  for (const settings of [{}, { ...safe, skipViews: [] }, { ...safe, ignoreRoutines: false }])
    assert.ok(warningOf(settings)?.includes(`skipViews: ["${viewNames.join('", "')}"] and ignoreRoutines`));
  assert.equal(warningOf(safe), undefined);
});
