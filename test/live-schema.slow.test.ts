import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { liveSchema, liveSchemaPath } from "../scripts/live-schema.ts";
import { inboxDatabase } from "./support/postgres.ts";

const kept = readFileSync(join(import.meta.dirname, "..", liveSchemaPath), "utf8");

test("schema.sql is up to date: npm run schema", async () => {
  assert.equal(kept, await liveSchema());
});

test("schema.sql names every table, view, index and function", async (t) => {
  const { pool, schema } = await inboxDatabase(t);
  const { rows } = await pool.query<{ name: string }>(
    `select relname as name from pg_class where relnamespace = $1::regnamespace and relkind <> 'S'
     union select proname from pg_proc where pronamespace = $1::regnamespace`,
    [schema],
  );
  const defined = /(?:create table|create view|INDEX|constraint|FUNCTION) (?:inbox\.)?"?(\w+)/g;
  const names = new Set([...kept.matchAll(defined)].map(([, name]) => name));
  assert.ok(rows.length > 100);
  assert.deepEqual(
    rows.filter(({ name }) => !names.has(name)),
    [],
  );
});
