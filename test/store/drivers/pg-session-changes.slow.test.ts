import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type MessageHandler } from "../../../src/index.ts";
import { runOf } from "../../inbox/memory-run.ts";
import { message, testInbox } from "../../inbox/support.ts";
import { testDatabase } from "../../support/postgres.ts";

const commands = [
  "set local search_path = ?",
  "SET SCHEMA ?",
  "set session schema ?",
  "select use_schema(?)",
];
for (const command of commands) {
  test(`after "${command}" in a handler, a parameter has the type of the other schema's column`, async (t) => {
    const other = await testDatabase(t);
    const { inbox, pool, schema } = await testInbox(t, { lanes: 1 }, { max: 1 });
    await pool.query("create table price (amount real)");
    await other.pool.query("create table price (amount numeric(14, 2))");
    for (const one of [pool, other.pool])
      await one.query(
        "create function use_schema(text) returns text return set_config('search_path', $1, true)",
      );
    const insert = "insert into price values ($1)";
    for (const id of ["m1", "m2", "m3"])
      await inbox.process(message(id), (_, { tx }) => tx.query(insert, ["1"]));
    const { outcome, error } = await inbox.process(message("m4"), async (_, { tx }) => {
      await tx.query(insert, ["1"]);
      await tx.query(command.replace("?", `'${other.schema}'`));
      await tx.query(insert, ["1234567.89"]);
      await tx.query(command.replace("?", `'${schema}'`));
    });
    assert.equal(outcome, "applied", String(error));
    assert.deepEqual((await other.pool.query("select amount from price")).rows, [{ amount: "1234567.89" }]);
  });
}

for (const statement of [sql`deallocate all`, sql`select forget()`]) {
  for (const style of ["awaits", "returns"]) {
    test(`each message is applied once if a handler ${style} "${statement.text}" while COMMIT is prepared`, async (t) => {
      // A single lane does not chain its transactions, and only a chain prepares COMMIT.
      const { inbox, pool, effects, quarantined } = await testInbox(t, { lanes: 2, transactions: "own" });
      await pool.query(
        "create function forget() returns void language plpgsql as $$ begin execute 'deallocate all'; end $$",
      );
      const ids = Array.from({ length: 100 }, (_, i) => `m${i}`);
      let metPreparedCommit = false;
      const handler: MessageHandler = async ({ id }, { tx }) => {
        await tx.query("insert into applied (message_id) values ($1)", [id]);
        if (Number(id.slice(1)) % 20 !== 15) return [];
        const { rowCount } = await tx.query("select from pg_prepared_statements where statement = 'commit'");
        metPreparedCommit ||= rowCount === 1;
        if (style === "returns") return statement;
        await tx.query(statement.text);
        return [];
      };
      const run = runOf(t, inbox, handler);
      const settled = await run.deliver(ids.map((id) => message(id, { key: id })));
      await run.stop();
      assert.ok(metPreparedCommit);
      assert.deepEqual(new Set(settled), new Set(["ack"]));
      assert.deepEqual(await effects(), Object.fromEntries(ids.map((id) => [id, 1])));
      assert.deepEqual(await quarantined(), []);
    });
  }
}
