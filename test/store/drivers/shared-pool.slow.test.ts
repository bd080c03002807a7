// The pool belongs to the application: it may leave clients busy, and has its own settings, parsers and tracer.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import pg from "pg";
import postgresJs from "postgres";
import { postgres, quarantine, sql, statement, type MessageHandler, type Tx } from "../../../src/index.ts";
import { besidePool, query } from "../../../src/store/connection.ts";
import { message, recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testPool } from "../../support/postgres.ts";
import { postgresJsClient } from "./subject.ts";

for (const pipeline of [false, true]) {
  test(`a copy is a duplicate on a client that went back to the pool busy (pipeline: ${pipeline})`, async (t) => {
    const { inbox, pool, effects } = await testInbox(t, {}, { max: 1, pipeline });
    await inbox.process(message("a"), recordEffect);
    for (const text of ["select pg_sleep(0.05)", "select 1 / 0", "begin", "begin; select 1 / 0"]) {
      const client = await pool.connect();
      void client.query(text).catch(() => undefined);
      client.release();
      assert.equal((await inbox.process(message("a"), recordEffect)).outcome, "duplicate", text);
    }
    assert.deepEqual(await effects(), { a: 1 });
  });
}

test("a claim whose answer is missing or odd is an error, and no handler runs", async (t) => {
  const { inbox, pool } = await testInbox(t);
  const client = await pool.connect();
  onTestEnd(t, () => client.release(true));
  const changes: ((answer: string) => object[])[] = [
    () => [],
    () => [{}],
    () => [{ answer: null }],
    (answer) => [{ answer }, { answer }],
    (answer) => [{ answer: answer.replace(/\w{32}/, "0".repeat(32)) }],
    (answer) => [{ answer: `${answer}null` }],
    (answer) => [{ answer: `${answer}[["other",null,null,null,null,null,false,false]]` }],
  ];
  for (const change of changes) {
    const tx = {
      async query(text: string, values: unknown[]) {
        const { rows, rowCount } = await client.query<{ answer?: string }>(text, values);
        return { rows: rows[0]?.answer === undefined ? rows : change(rows[0].answer), rowCount };
      },
    } as Tx;
    await client.query("begin");
    await assert.rejects(
      inbox.processInTransaction(tx, message("a"), () => assert.fail()),
      { code: "store-unavailable" },
    );
    await assert.rejects(inbox.acceptInTransaction(tx, message("b")), { code: "store-unavailable" });
    await client.query("rollback");
  }
});

test("a statement whose implicit commit fails is not reported as done", async (t) => {
  const { pool, store } = await testInbox(t);
  await pool.query("create table child (id int references account deferrable initially deferred)");
  await assert.rejects(query(store, "insert into child values ($1::int) returning id", [1]), {
    code: "23503",
  });
});

const credit = (amount: unknown) => sql`update account set balance = balance + ${amount}`;
const crediting: Record<string, MessageHandler> = {
  returned: (given) => credit(given.json()),
  awaited: async (given, { tx }) => void (await tx.query(credit(given.json()))),
  caught: (given, { tx }) =>
    tx.query(credit(given.json())).then(
      () => undefined,
      () => quarantine("refused"),
    ),
};

for (const driver of ["pg", "postgres.js"]) {
  test(`${driver}: parameters get the new type of a column with the first message after a migration`, async (t) => {
    const { pool, url, schema, inboxWith } = await testInbox(t, {}, { max: 1 });
    const client = postgresJs(url, { max: 1, connection: { search_path: schema } });
    onTestEnd(t, () => client.end());
    const store = postgres(driver === "pg" ? pool : client, { schema });
    let id = 0;
    const five = (payload: string) => Array.from({ length: 5 }, () => message(`m${id++}`, { payload }));
    for (const transactions of ["own", "shared"] as const) {
      for (const [style, handler] of Object.entries(crediting)) {
        const inbox = inboxWith({ store, transactions });
        await pool.query(
          "delete from account; alter table account alter balance type real; insert into account values (1)",
        );
        await inbox.processBatch([...five('"0"'), ...five('"0"')], handler);
        await pool.query("alter table account alter balance type numeric(14, 2)");
        await inbox.processBatch(five('"1234567.89"'), handler);
        assert.deepEqual(
          (await pool.query("select balance from account")).rows,
          [{ balance: "6172839.45" }],
          `${transactions}, ${style}`,
        );
      }
    }
  });

  test(`${driver}: after a column's type has changed under a trigger function, the next attempt gets a new session`, async (t) => {
    const { url, schema, pool, inboxWith } = await testInbox(t);
    await pool.query(`
      insert into account values (1);
      create function audit() returns trigger language plpgsql as 'begin perform new.balance + 1; return new; end';
      create trigger audit after update on account for each row execute function audit()`);
    const over = driver === "pg" ? await testPool(t, { max: 1 }) : postgresJsClient(t, url, { max: 1 });
    const inbox = inboxWith({ store: postgres(over, { schema }) });
    const pay = async (id: string) =>
      (
        await inbox.process(message(id), () =>
          statement(`update ${schema}.account set balance = balance + 1`),
        )
      ).outcome;
    assert.equal(await pay("a"), "applied");
    await pool.query("alter table account alter balance type numeric");
    // The first attempt fails, unless the changes of other tests have made the session drop all of its plans.
    assert.match(`${await pay("b")}, ${await pay("b")}`, /^(?:failed, applied|applied, duplicate)$/);
    assert.deepEqual((await pool.query("select balance from account")).rows, [{ balance: "2" }]);
  });

  test(`${driver}: DateStyle and type parsers apply to handlers, and not to the inbox's own rows`, async (t) => {
    const { url, schema, inboxWith } = await testInbox(t);
    const parse = (text: string) => `<${text}>`;
    const types = { getTypeParser: (id: number) => (id === 25 ? String : parse) };
    const pool = await testPool(t, {
      max: 1,
      types,
      options: "-c DateStyle=German -c TimeZone=Asia/Kolkata",
    });
    const client = postgresJs(url, {
      max: 1,
      connection: { DateStyle: "German", TimeZone: "Asia/Kolkata" },
      types: { marked: { to: 1184, from: [16, 20, 1184], serialize: String, parse } },
    });
    onTestEnd(t, () => client.end());
    const store = postgres(driver === "pg" ? pool : client, { schema });
    const text = "select timestamptz '2031-04-09 10:00:00.25Z' as at, false as no, 5::bigint as n";
    assert.deepEqual(await query(store, text), [
      { at: new Date("2031-04-09T10:00:00.250Z"), no: false, n: "5" },
    ]);
    const { result } = await inboxWith({ store }).process(
      message("a"),
      async (_, { tx }) => (await tx.query(text)).rows[0],
    );
    assert.deepEqual(result, { at: "<09.04.2031 15:30:00.25 IST>", no: "<f>", n: "<5>" });
  });
}

test("an integer column that becomes text or grows gets its values as they were sent", async (t) => {
  const { inbox, pool } = await testInbox(t, {}, { max: 1 });
  let id = 0;
  for (const [type, value] of [
    ["text", "007"],
    ["text", "7"],
    ["numeric", "0.5"],
    ["bigint", "3000000000"],
    ["jsonb", "7"],
  ] as const) {
    const table = `grown_${id}`;
    const insert = (payload: string) =>
      inbox.process(message(`m${id++}`), (_, { tx }) =>
        tx.query(`insert into ${table} values ($1)`, [payload]),
      );
    await pool.query(`create table ${table} (n int)`);
    for (let i = 0; i < 4; i++) await insert("1");
    await pool.query(`delete from ${table}; alter table ${table} alter n type ${type} using null`);
    assert.equal((await insert(value)).outcome, "applied");
    assert.deepEqual((await pool.query(`select n::text from ${table}`)).rows, [{ n: value }]);
  }
});

test("the connection beside the pool gets the role that the pool's listener sets", async (t) => {
  const pool = await testPool(t);
  pool.on("connect", (client) => void client.query("set role pg_monitor"));
  const { store, close } = besidePool(postgres(pool));
  onTestEnd(t, close);
  assert.deepEqual(await query(store, "select current_user as role"), [{ role: "pg_monitor" }]);
  assert.equal(pool.totalCount, 0);
});

test("a tracer that wraps query sees each statement of a handler in the handler's context, with its end and its error", async (t) => {
  const trace = new AsyncLocalStorage<string>();
  const spans: string[] = [];
  type Callback = (error: { code?: string } | null, result: unknown) => void;
  class Traced extends pg.Client {
    override query(...args: unknown[]): never {
      const [{ text }, callback] = args as [{ text?: string }, Callback | undefined];
      const parent = trace.getStore();
      if (callback !== undefined && text?.startsWith("select 1 /") === true)
        args[1] = (...[error, result]: Parameters<Callback>) => {
          spans.push(`${parent}: ${text}: ${error?.code ?? "ok"}`);
          callback(error, result);
        };
      return super.query(...(args as [string])) as never;
    }
  }
  const { inbox } = await testInbox(t, {}, { Client: Traced });
  await inbox.process(message("a"), (_, { tx }) =>
    Promise.all([2, 1, 0].map((n) => trace.run(`span ${n}`, () => tx.query(`select 1 / ${n}`)))),
  );
  assert.deepEqual(spans, [
    "span 2: select 1 / 2: ok",
    "span 1: select 1 / 1: ok",
    "span 0: select 1 / 0: 22012",
  ]);
});
