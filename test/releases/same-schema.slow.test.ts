import assert from "node:assert/strict";
import { test } from "node:test";
import { migrate, printMigrations } from "../../src/index.ts";
import { tablesAt } from "../../src/store/schema/lost-tables.ts";
import { copiedDatabase } from "../support/copied-database.ts";
import { testDatabase, testPool, type TestDatabase } from "../support/postgres.ts";
import { importReleased } from "./build-release.ts";
import { catalogOf, rowsOf } from "./catalog.ts";
import { installOldSchema } from "./old-schema.ts";
import { lastRelease, releases } from "./releases.ts";
import { dumpScript } from "./restore-dump.ts";

const previous = (await importReleased(lastRelease, ["src/index.ts"])) as { migrate: typeof migrate };

const ways = {
  migrate: ({ pool, schema }: TestDatabase) => migrate(pool, { schema }),
  "the printed script": async ({ pool, schema }: TestDatabase) =>
    pool.query(await printMigrations({ schema })),
};

async function newCatalog(t: Parameters<typeof testDatabase>[0]): Promise<string[]> {
  const fresh = await testDatabase(t);
  await ways.migrate(fresh);
  return catalogOf(fresh);
}

const shopTables = ["booked", "booked_n_seq", "paid_out", "paid_twins"];

for (const { commit } of releases)
  test(`the dump of ${commit} gets the catalog of a new database, and the rows that the last release left`, async (t) => {
    const scripts = ["create schema inbox", dumpScript(commit, "inbox")];
    async function restored(): Promise<TestDatabase> {
      const url = await copiedDatabase(t, scripts);
      return { url, schema: "inbox", pool: await testPool(t, { url, schema: "inbox", max: 2 }) };
    }
    const [expected, stepByStep] = [await newCatalog(t), await restored()];
    const since = new Date();
    await previous.migrate(stepByStep.pool);
    // These columns have come since.
    await stepByStep.pool.query(
      "alter table attempt add predates_window boolean default true, add window_ms bigint, add key_forms text; " +
        "alter table waiting add first_failed_at timestamptz, add inherits_key boolean",
    );
    for (const [way, upgrade] of Object.entries(ways)) {
      const database = await restored();
      await upgrade(database);
      await upgrade(database);
      assert.deepEqual(await catalogOf(database, shopTables), expected, way);
      const until = new Date();
      assert.deepEqual(await rowsOf(database, since, until), await rowsOf(stepByStep, since, until), way);
    }
  });

test("a migration that an earlier release has left at any version is finished", async (t) => {
  const expected = await newCatalog(t);
  for (let version = 1; version <= 51; version++)
    await t.test(`version ${version}`, async (t) => {
      const database = await testDatabase(t);
      await installOldSchema(database, version);
      const { rows } = await database.pool.query<{ tablename: string }>(
        "select tablename from pg_tables where schemaname = $1",
        [database.schema],
      );
      assert.deepEqual(rows.map(({ tablename }) => tablename).sort(), tablesAt(version).toSorted());
      await Object.values(ways)[version % 2]!(database);
      assert.deepEqual(await catalogOf(database), expected);
    });
});

for (const [way, upgrade] of Object.entries(ways)) {
  test(`${way} gives a new database the first rows and the privileges that 0.12.0 gave`, async (t) => {
    const [fresh, old] = [await testDatabase(t), await testDatabase(t)];
    await upgrade(fresh);
    await installOldSchema(old, 51);
    const privileges = async ({ pool, schema }: TestDatabase) =>
      (
        await pool.query<object>(
          "select relname, relacl from pg_class where relnamespace = $1::regnamespace and relacl is not null order by 1",
          [schema],
        )
      ).rows;
    assert.equal((await privileges(old)).length, 2);
    assert.deepEqual(await privileges(fresh), await privileges(old));
    assert.deepEqual(await rowsOf(fresh, new Date()), await rowsOf(old, new Date()));
    assert.deepEqual(await catalogOf(fresh), await newCatalog(t));
  });

  test(`${way} keeps the name of the tables' copy, and a translation of it`, async (t) => {
    for (const version of [3, 18, 51]) {
      const database = await testDatabase(t);
      const { pool } = database;
      await installOldSchema(database, version);
      if (version >= 18)
        await pool.query(
          "create or replace function former_copy_name(copy text) returns text language sql return 'noted'",
        );
      const sql =
        version >= 18
          ? "select copy_name(), stamp(), former_copy_name('new')"
          : "select copy_name(), stamp()";
      const before = (await pool.query(sql)).rows;
      await upgrade(database);
      assert.deepEqual((await pool.query(sql)).rows, before, `version ${version}`);
    }
  });

  test(`${way} notes the stamp in the logs of version 2, as 0.12.0 did`, async (t) => {
    const database = await testDatabase(t);
    await installOldSchema(database, 2);
    await database.pool.query(
      "insert into log values ('shop', 'orders', 1); insert into source (consumer, source, every_ms) values ('shop', '', 1)",
    );
    await upgrade(database);
    const { rows } = await database.pool.query(
      "select l.stamp = stamp() as log, s.copy_name = copy_name() as source from log l, source s",
    );
    assert.deepEqual(rows, [{ log: true, source: true }]);
  });

  test(`${way} leaves the comments and functions of an application in the same schema`, async (t) => {
    const database = await testDatabase(t);
    await installOldSchema(database, 51);
    await database.pool.query(`
      create table invoice (total int); comment on table invoice is 'Ours.'; comment on column invoice.total is 'In cents.';
      create function cancel() returns int language sql return 1; comment on function cancel() is 'Cancels.';
      create function settle(int) returns int language sql return 2; comment on function settle(int) is 'Settles.';
      comment on table message is '@omit'; comment on function claim is '@omit'`);
    await upgrade(database);
    const { rows } = await database.pool.query({
      rowMode: "array",
      text: `select obj_description('invoice'::regclass), col_description('invoice'::regclass, 1), cancel(), settle(0),
                    obj_description('cancel()'::regprocedure), obj_description('settle(int)'::regprocedure), obj_description('waiting'::regclass),
                    obj_description('message'::regclass), obj_description('claim'::regproc)`,
    });
    assert.deepEqual(rows, [["Ours.", "In cents.", 1, 2, "Cancels.", "Settles.", null, "@omit", "@omit"]]);
  });

  test(`${way} replaces no function of an application in a new schema`, async (t) => {
    const database = await testDatabase(t);
    await database.pool.query("create function stamp() returns text language sql return 'ours'");
    await assert.rejects(upgrade({ ...database, pool: await testPool(t, { maxUses: 1 }) }), {
      code: "42723",
    });
  });
}

test("each function that the previous release calls keeps its arguments and its result, and no name is there twice", async (t) => {
  const { pool, schema } = await testDatabase(t);
  // A function with these arguments only keeps a name for an earlier doctor. Nothing calls it.
  const sql = `select proname as name, pg_get_function_arguments(oid) as takes, pg_get_function_result(oid) as gives
                 from pg_proc where pronamespace = $1::regnamespace and pg_get_function_arguments(oid) <> 'cid, cid, cid' order by 1`;
  await previous.migrate(pool, { schema });
  const before = (await pool.query<{ name: string }>(sql, [schema])).rows;
  await migrate(pool, { schema });
  const after = (await pool.query<{ name: string }>(sql, [schema])).rows;
  assert.deepEqual(
    after.filter(({ name }) => before.some((old) => old.name === name)),
    before,
    "Give the new form another name, and let the old function call it.",
  );
  assert.equal(new Set(after.map(({ name }) => name)).size, after.length);
});
