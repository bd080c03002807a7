import assert from "node:assert/strict";
import { test } from "node:test";
import { sql as kyselySql } from "kysely";
import type pg from "pg";
import { codeOf, ignore } from "../../../src/errors.ts";
import { byType, quarantine, retryIn, sql, type MessageHandler } from "../../../src/index.ts";
import { message, testInbox } from "../support.ts";

const record = (id: string) => sql`insert into applied (message_id) values (${id})`;

test("nothing that a handler returns is ignored", async (t) => {
  const { inbox, inboxWith, pool, effects } = await testInbox(t);

  await t.test("a list with work that would not run is refused", async () => {
    const lists: readonly (readonly [RegExp, unknown])[] = [
      [/flatMap/, [[record("a"), record("b")], []]],
      [/flatMap/, [[], [[record("a")]]]],
      [/Promise\.all/, [Promise.resolve(record("a"))]],
      [/Promise\.all/, [[1, { then: ignore }]]],
      [/Return that alone/, [undefined, quarantine("no")]],
      [/in an array/, new Set([record("a")])],
      [
        /in an array/,
        (function* () {
          yield record("a");
        })(),
      ],
      [/execute/, kyselySql`insert into applied values ('a')`],
    ];
    for (const [i, [advice, list]] of lists.entries()) {
      assert.equal((await inbox.dryRun(message(`l${i}`), () => list)).answer.kind, "failed");
      const { error } = await inbox.process(message(`l${i}`), () => list);
      assert.equal(codeOf(error), "invalid-handler");
      assert.match(String(error), advice);
    }
  });

  await t.test("a list of plain values is a result", async () => {
    const rows: unknown[] = [{ then: "tomorrow" }, [1, null], "a", new Date(0)];
    rows.push(rows);
    assert.equal((await inbox.process(message("rows"), () => rows)).result, rows);
  });

  await t.test("an empty list is a result only after a query", async () => {
    const keeping = inboxWith({ keepResults: true });
    const find: MessageHandler = async (_message, { tx }) => (await tx.query("select 1 where false")).rows;
    for (const outcome of ["applied", "duplicate"]) {
      const processed = await keeping.process(message("none"), find);
      assert.deepEqual([processed.outcome, processed.result], [outcome, []]);
    }
    const ignoring = byType({ paid: find }, { others: "ignore" });
    assert.equal((await keeping.process(message("other", { type: "voided" }), ignoring)).result, undefined);
  });

  await t.test("processInTransaction refuses what it cannot do", async () => {
    const client = await pool.connect();
    try {
      for (const value of [retryIn(1), quarantine("no"), [[record("a")]], [record("a"), sql`commit`]]) {
        await client.query("begin");
        await assert.rejects(
          inbox.processInTransaction(client, message("joined"), () => value),
          { code: "invalid-handler" },
        );
        await client.query("rollback");
      }
    } finally {
      await client.query("rollback");
      client.release();
    }
  });

  await t.test("processInTransaction awaits a list of promises, and runs the statements in it", async () => {
    const client = await pool.connect();
    try {
      await client.query("begin");
      await inbox.processInTransaction(client, message("a"), () => [
        client.query("insert into applied values ('a')"),
      ]);
      await inbox.processInTransaction(client, message("b"), () => [Promise.resolve(record("b"))]);
      assert.equal((await client.query("select from applied")).rowCount, 2);
    } finally {
      await client.query("rollback");
      client.release();
    }
  });

  await t.test("with a pool as orm, statements behind a BEGIN are refused", async () => {
    const { error } = await inboxWith({ orm: pool }).process(message("begin"), async (_message, { db }) => {
      await (db as pg.Pool).query("BEGIN; insert into applied values ('a'); COMMIT;");
    });
    assert.equal(codeOf(error), "invalid-handler");
  });

  assert.deepEqual(await effects(), {});
});
