import assert from "node:assert/strict";
import { test } from "node:test";
import { createInbox, migrate, postgres } from "../../src/index.ts";
import { message } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { testDatabase, testPool } from "../support/postgres.ts";

test("a function that is wrongly declared immutable gives each message its own result", async (t) => {
  // A database of its own, because the function would keep the handlers of other tests from being prepared.
  const { pool: admin, url, schema } = await testDatabase(t);
  await admin.query(`create database ${schema}`);
  onTestEnd(t, async () => void (await admin.query(`drop database ${schema} with (force)`)));
  const pool = await testPool(t, { url: Object.assign(new URL(url), { pathname: schema }).href, max: 1 });
  await migrate(pool);
  await pool.query(`
    create function tenant() returns text language sql stable return current_setting('app.tenant');
    create function cents(amount numeric) returns numeric language sql immutable return round(amount * 100);
    create function scale() returns int language sql immutable return 100`);
  const tenants = ["a", "b", "c", "d", "e", "f", "g", "h", "i", "j"];

  async function read(consumer: string) {
    const { logger, logged } = keepLog();
    const inbox = createInbox({ store: postgres(pool), consumer, logger });
    const text = `select tenant() as ${consumer}`;
    const seen: unknown[] = [];
    await inbox.processBatch(
      tenants.map((tenant) => message(tenant)),
      async ({ id }, { tx }) => {
        await tx.query("select set_config('app.tenant', $1, true)", [id]);
        seen.push((await tx.query(text)).rows[0]![consumer]);
      },
    );
    const { rowCount } = await pool.query("select from pg_prepared_statements where statement = $1", [text]);
    return {
      seen,
      prepared: rowCount,
      warnings: logged.filter((line) => /tenant\(\).*immutable/.test(line)).length,
    };
  }

  assert.deepEqual(await read("honest"), { seen: tenants, prepared: 1, warnings: 0 });
  await pool.query("alter function tenant immutable");
  assert.deepEqual(await read("wrong"), { seen: tenants, prepared: 0, warnings: 1 });
  await pool.query(`
    grant usage on schema inbox to pg_monitor; grant all on all tables in schema inbox to pg_monitor;
    grant all on all sequences in schema inbox to pg_monitor; revoke select on pg_proc from public; set role pg_monitor`);
  assert.deepEqual(await read("hidden"), { seen: tenants, prepared: 0, warnings: 0 });
  await pool.end();
});
