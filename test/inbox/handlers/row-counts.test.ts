import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import postgresJs from "postgres";
import {
  idempotent,
  postgres,
  sql,
  statement,
  type BuiltStatement,
  type InboxError,
  type MessageHandler,
} from "../../../src/index.ts";
import { inTransaction } from "../../outbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { batch } from "../../support/route.ts";
import { message, testInbox, type TestInboxOptions } from "../support.ts";

const noRow = /at \S+row-counts\.test\.ts:\d+:\d+ changed no row: .* end it with \.expecting\("any"\)/;
const book = (id: string): BuiltStatement => sql`insert into applied (message_id) values (${id})`;
const credit = (account: unknown): BuiltStatement =>
  sql`update account set balance = balance + 5 where id = ${account}::int`;
const outsideHandlers = sql`delete from account where id = 9`;

/** The accounts 1 and 2 exist. */
async function withAccounts(t: TestContext, driver: string, options: TestInboxOptions = {}) {
  const base = await testInbox(t, options);
  await base.pool.query("insert into account (id) values (1), (2)");
  if (driver === "pg") return base;
  const client = postgresJs(base.url, { connection: { search_path: base.schema } });
  onTestEnd(t, () => client.end());
  return { ...base, inbox: base.inboxWith({ store: postgres(client, { schema: base.schema }) }) };
}

const mistakes: Readonly<Record<string, MessageHandler>> = {
  returned: () => credit(9),
  "in an array": ({ id }) => [book(id), credit(9), credit(1)],
  "made outside the handler": () => outsideHandlers,
  "made by statement()": () => statement("DELETE FROM account WHERE id = $1", [9]),
  "behind comments": () => sql`-- pay\n /* a /* b */ */ update account set balance = 5 where id = 9;`,
  "behind a with": () => sql`with one (id) as (select 9) delete from account where id in (select * from one)`,
  "inside a with": ({ id }) =>
    sql`with recursive n as (select 1), paid (id) as materialized (${credit(9)} returning id)
        insert into applied (message_id) select ${id} from paid as p returning 1`,
  "made of fragments": () => sql`${sql`update account`} set balance = 5 where ${sql`id = ${9}`}`,
  awaited: async ({ id }, { tx }) => {
    await tx.query(credit(9));
    await tx.query(book(id));
  },
  "the handler's result": (_message, { tx }) => tx.query(credit(9)),
  "one of two, of which the other is read": async (_message, { tx }) => {
    const [first] = await Promise.all([tx.query(credit(8)), tx.query(credit(9))]);
    assert.equal(first.rowCount, 0);
  },
};

const correct: Readonly<Record<string, MessageHandler>> = {
  "one row": () => credit(1),
  "several rows": () => sql`update account set balance = balance + 1`,
  "any, returned": () => [credit(9).expecting("any"), credit(1).expecting("any")],
  "any, awaited": async (_message, { tx }) => void (await tx.query(credit(9).expecting("any"))),
  "none expected": () => credit(9).expecting(0),
  "the count is read": async ({ id }, { tx }) => {
    const result = await tx.query(credit(9));
    await tx.query("select 1");
    return result.rowCount === 0 ? book(id) : [];
  },
  "the rows are read": async (_message, { tx }) =>
    assert.deepEqual((await tx.query(sql`${credit(9)} returning id`)).rows, []),
  "a plain text": async (_message, { tx }) => void (await tx.query("delete from account where id = $1", [9])),
  "an upsert that does nothing": () => [
    sql`insert into account (id) values (1) on conflict do nothing`,
    sql`with new as (select 1 as id) insert into account (id) select id from new
        on conflict (id) do update set balance = 0 where false`,
    sql`with paid as (${credit(1)} returning id) insert into account (id) select id from paid on conflict do nothing`,
    sql`with paid as (${credit(1)} returning id) insert into account (id) select 1 where not exists (select from paid)`,
  ],
  "a lock on no row": () => [
    sql`select from account where id = 9 for update`,
    sql`with locked as (select id from account where id = 9 for update) select id from locked`,
  ],
};

for (const driver of ["pg", "postgres.js"]) {
  test(`${driver}: an update or delete of no row fails its message, names its line, and commits nothing`, async (t) => {
    const { inbox, effects, pool } = await withAccounts(t, driver);
    for (const [name, handler] of Object.entries(mistakes)) {
      const { settle, error } = await inbox.process(message(name), handler);
      assert.deepEqual(
        [settle, (error as InboxError | undefined)?.code],
        ["retry", "unexpected-row-count"],
        name,
      );
      assert.match(error!.message, noRow, name);
    }
    assert.deepEqual(await effects(), {});
    assert.equal((await pool.query("select from account where balance <> 0")).rowCount, 0);
    await pool.query("insert into account (id) values (9)");
    assert.equal((await inbox.process(message("returned"), mistakes["returned"]!)).outcome, "applied");
  });

  test(`${driver}: a statement may change no row if it says so, if its result is read, or if it is an upsert`, async (t) => {
    const { inbox } = await withAccounts(t, driver);
    for (const [name, handler] of Object.entries(correct)) {
      const { outcome, error } = await inbox.process(message(name), handler);
      assert.equal(outcome, "applied", `${name}: ${error?.message}`);
    }
  });
}

test("on a route with idempotent(), only a stated count is checked", async (t) => {
  const { inbox } = await withAccounts(t, "pg", { protect: idempotent() });
  for (const name of ["returned", "awaited"])
    assert.equal((await inbox.process(message(name), mistakes[name]!)).outcome, "applied");
  const { error } = await inbox.process(message("stated"), () => credit(9).expecting(1));
  assert.match(String(error), /changed no row, but must change 1/);
});

for (const transactions of ["auto", "shared"] as const)
  test(`with transactions: "${transactions}", only the message whose update finds no row fails`, async (t) => {
    const { inbox, pool } = await withAccounts(t, "pg", { transactions, lanes: 1 });
    const handlers: MessageHandler[] = [
      (given) => credit(given.json()),
      async (given, { tx }) => void (await tx.query(credit(given.json()))),
    ];
    for (const [round, handler] of handlers.entries()) {
      const messages = Array.from({ length: 60 }, (_, at) =>
        message(`${round} ${at}`, { payload: at === 50 ? "9" : "1" }),
      );
      const outcomes = await inbox.processBatch(messages, handler);
      assert.deepEqual(
        outcomes.flatMap(({ outcome }, at) => (outcome === "applied" ? [] : [at])),
        [50],
      );
    }
    const { rows } = await pool.query("select balance::int from account where id = 1");
    assert.deepEqual(rows, [{ balance: 2 * 59 * 5 }]);
  });

test("handleBatch, a dry run and processInTransaction check the count too", async (t) => {
  const { inbox, pool } = await withAccounts(t, "pg");
  const outcomes = await inbox.processBatch(
    ["1", "9", "2"].map((id) => message(id)),
    batch((messages) => messages.map(({ id }) => credit(id))),
  );
  assert.deepEqual(
    outcomes.map(({ error }) => error && noRow.test(error.message)),
    [undefined, true, undefined],
  );
  const { answer } = await inbox.dryRun(message("dry"), () => credit(9));
  assert.equal(answer.kind === "failed" && answer.code, "unexpected-row-count");
  const joined = (work: () => BuiltStatement) =>
    inTransaction(pool, (tx) => inbox.processInTransaction(tx, message("own"), work));
  await assert.rejects(
    joined(() => credit(9)),
    noRow,
  );
  assert.equal((await joined(() => credit(9).expecting("any"))).outcome, "applied");
});
