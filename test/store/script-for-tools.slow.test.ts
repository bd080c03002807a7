import assert from "node:assert/strict";
import { test } from "node:test";
import knex from "knex";
import { migrate, printMigrations } from "../../src/store/schema/install.ts";
import { runHere } from "../cli/in-process.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testDatabase, testUrl } from "../support/postgres.ts";

test("the script for a tool is the usual one without its transaction, and has no question mark", async () => {
  const forTool = await printMigrations({ transaction: false });
  assert.equal(await printMigrations(), `begin isolation level read committed;\n${forTool}commit;\n`);
  assert.doesNotMatch(forTool, /\?|^commit;/m);
});

test("knex.raw installs from the printed script what migrate installs, in Knex's transaction", async (t) => {
  const { pool, schema } = await testDatabase(t);
  const db = knex({ client: "pg", connection: await testUrl() });
  onTestEnd(t, () => db.destroy());
  const functions = async (): Promise<readonly unknown[]> => {
    const sql = "select proname, prosrc from pg_proc where pronamespace = $1::regnamespace order by 1, 2";
    return (await pool.query<object>(sql, [schema])).rows;
  };
  await migrate(pool, { schema });
  const expected = await functions();
  await pool.query(`drop schema ${schema} cascade; create schema ${schema}`);
  const { stdout } = await runHere(["migrate", "--print", "--no-transaction", "--schema", schema]);
  const failing = db.transaction(async (trx) => {
    await trx.raw(stdout);
    await trx.raw("select 1 / 0");
  });
  await assert.rejects(failing, /division by zero/);
  assert.deepEqual(await functions(), []);
  await db.transaction((trx) => trx.raw(stdout));
  assert.deepEqual(await functions(), expected);
});

test("migrate names an empty table of versions", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await migrate(pool, { schema });
  await pool.query(`truncate ${schema}.migration`);
  await assert.rejects(migrate(pool, { schema }), {
    code: "schema-missing",
    message: /"migration" is empty/,
  });
});

test("the script does not take a table of the application for one of the inbox", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await pool.query(
    `create table ${schema}.route (consumer text, source text, bound boolean, reserved boolean)`,
  );
  await assert.rejects(pool.query(await printMigrations({ schema, transaction: false })), {
    code: "42P07",
    message: /route already exists/,
  });
});
