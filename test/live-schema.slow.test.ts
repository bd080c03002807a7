import assert from "node:assert/strict";
import { test } from "node:test";
import { generatedFiles, readProjectFile } from "../scripts/schema/generated-files.ts";
import { inboxDatabase } from "./support/postgres.ts";

const kept = readProjectFile("src/store/schema/schema.sql");

test("the next step, schema.sql and the number of steps are up to date", async () => {
  for (const [path, text] of await generatedFiles())
    assert.ok(readProjectFile(path) === text, `${path} is out of date. Run: npm run schema`);
});

test("schema.sql names every table, view and index", async (t) => {
  const { pool, schema } = await inboxDatabase(t);
  const { rows } = await pool.query<{ name: string }>(
    `select relname as name from pg_class where relnamespace = $1::regnamespace and relkind <> 'S'`,
    [schema],
  );
  const defined = /(?:create table|create view|INDEX|constraint) (?:inbox\.)?"?(\w+)/g;
  const names = new Set([...kept.matchAll(defined)].map(([, name]) => name));
  assert.ok(rows.length > 60);
  assert.deepEqual(
    rows.filter(({ name }) => !names.has(name)),
    [],
  );
});
