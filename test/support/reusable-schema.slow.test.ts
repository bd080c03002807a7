import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import type pg from "pg";
import { installInbox, testDatabase, testPool } from "./postgres.ts";
import { reusableSchema, type ReusableSchema } from "./reusable-schema.ts";

async function installed(t: TestContext): Promise<{ pool: pg.Pool; schema: ReusableSchema }> {
  const database = await testDatabase(t);
  await installInbox(database);
  return { pool: database.pool, schema: await reusableSchema(await testPool(t), database.schema) };
}

test("a reset restores rows and sequences, and drops what a test added", async (t) => {
  const { pool, schema } = await installed(t);
  const state = `select array(select h::text from housekeeping h) as tasks, array(select m::text from migration m) as steps, nextval('position'), to_regproc('own')`;
  const { rows: first } = await pool.query(state);
  for (let i = 0; i < 2; i++) {
    await pool.query(`
      create table account (id serial primary key); delete from housekeeping;
      insert into migration (version, name, oldest_release) values (99, 'later', '9.0.0');
      create function own() returns trigger language plpgsql as 'begin return null; end';
      create trigger own before insert on housekeeping for each row execute function own()`);
    assert.equal(await schema.reset(), true);
    assert.deepEqual((await pool.query(state)).rows, first);
  }
});

for (const change of [
  "alter table waiting add check (false)",
  "alter table waiting rename to gone",
  "alter function raise_mark cost 1",
  "grant select on waiting to public",
  "analyze waiting",
]) {
  test(`a schema is not reused after: ${change}`, async (t) => {
    const { pool, schema } = await installed(t);
    await pool.query(change);
    assert.equal(await schema.reset(), false);
  });
}
