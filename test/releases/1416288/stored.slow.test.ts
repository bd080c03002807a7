import assert from "node:assert/strict";
import { test } from "node:test";
import { migrate, printMigrations } from "../../../src/index.ts";
import { testDatabase, type TestDatabase } from "../../support/postgres.ts";
import { restoreDump } from "../restore-dump.ts";
import { openShop, payment } from "../shop.ts";
import { storedCases } from "../stored-cases.ts";

const ways = {
  migrate: ({ pool, schema }: TestDatabase) => migrate(pool, { schema }),
  "the printed script": async ({ pool, schema }: TestDatabase) =>
    pool.query(await printMigrations({ schema })),
};

/** Every column, index, constraint and function, without the tables of the shop. */
async function shapeOf({ pool, schema }: TestDatabase): Promise<string[]> {
  const { rows } = await pool.query<{ line: string }>(
    `select concat_ws(' ', c.relname, c.reloptions, a.attnum, a.attname, a.atttypid, a.attnotnull, obj_description(c.oid, 'pg_class')) as line
       from pg_class c join pg_attribute a on a.attrelid = c.oid where c.relnamespace = $1::regnamespace and a.attnum > 0
     union all select conname || pg_get_constraintdef(oid) from pg_constraint where connamespace = $1::regnamespace and contype <> 'n'
     union all select pg_get_functiondef(oid) from pg_proc where pronamespace = $1::regnamespace`,
    [schema],
  );
  return rows
    .map(({ line }) => line.replaceAll(schema, ""))
    .filter((line) => !/^(booked|paid_out)/.test(line))
    .sort();
}

for (const [way, upgrade] of Object.entries(ways)) {
  test(`${way} converts a database of 1416288, and it is whole`, async (t) => {
    const database = await testDatabase(t);
    await restoreDump("1416288", database);
    await upgrade(database);
    await upgrade(database);
    await t.test("the schema equals a new one", async () => {
      const fresh = await testDatabase(t);
      await upgrade(fresh);
      assert.deepEqual(await shapeOf(database), await shapeOf(fresh));
    });
    const shop = openShop(database);
    for (const [name, check] of Object.entries(storedCases)) await t.test(name, () => check(shop));

    await t.test("ids and effects without a window are still kept forever", async () => {
      await shop.outcome("forever", payment("new"));
      const { rows } = await shop.pool.query(
        "select window_ms, wanted_at::text from retention where consumer in ('forever', '>')",
      );
      assert.deepEqual(rows, Array(2).fill({ window_ms: null, wanted_at: "infinity" }));
    });
  });
}
