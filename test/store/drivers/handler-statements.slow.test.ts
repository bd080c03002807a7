import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import knex from "knex";
import type pg from "pg";
import { postgres, statement, type HandlerTx, type MessageHandler } from "../../../src/index.ts";
import { runOf } from "../../inbox/memory-run.ts";
import { message, testInbox } from "../../inbox/support.ts";

const upsert =
  "insert into stock values ($1, 'listed', 1) on conflict (item) where status = $2 do update set count = stock.count + 1";

async function shop(t: TestContext, transactions: "own" | "shared" | "auto") {
  // Beside another lane, a shared transaction may meet a lock and call its handlers again.
  const made = await testInbox(t, { transactions, lanes: 1, retry: { maxAttempts: 1 } });
  await made.pool.query(
    "create table stock (item int, status text, count int); create unique index on stock (item) where status = 'listed'",
  );
  return made;
}

const messages = (count: number) =>
  Array.from({ length: count }, (_, i) => message(`m${i}`, { key: `k${i}` }));

const preparedIn = async (client: Pick<HandlerTx, "query">, text: string): Promise<string[]> =>
  (
    await client.query<{ name: string }>("select name from pg_prepared_statements where statement = $1", [
      text,
    ])
  ).rows.map(({ name }) => name);

for (const transactions of ["own", "shared", "auto"] as const) {
  test(`transactions "${transactions}": an upsert on a partial index never fails, however often it is sent`, async (t) => {
    const { inbox, pool } = await shop(t, transactions);
    let calls = 0;
    const run = runOf(t, inbox, ({ id }) => {
      calls++;
      return Array.from({ length: 8 }, () => statement(upsert, [Number(id.slice(1)), "listed"]));
    });
    await run.deliver(messages(100));
    await run.stop();
    assert.deepEqual((await pool.query("select sum(count)::int as n from stock")).rows, [{ n: 800 }]);
    assert.equal(calls, 100);
  });
}

test("a handler's statement is planned each time, so a function that is wrongly immutable gives the new value", async (t) => {
  const { inbox, pool } = await testInbox(t, {}, { max: 1 });
  await pool.query(`create table tariff (fee int); insert into tariff values (0);
    create function fee(text) returns int immutable language plpgsql as $$ begin return (select fee from tariff); end $$`);
  for (let n = 1; n <= 10; n++) {
    const { result } = await inbox.process(message(`m${n}`), async (_, { tx }) => {
      await tx.query("update tariff set fee = $1", [n]);
      return (await tx.query("select fee('card')")).rows[0];
    });
    assert.deepEqual(result, { fee: n });
  }
});

test("a shared transaction binds alternating texts again, and keeps none of them after its commit", async (t) => {
  const { inbox, pool } = await testInbox(t, { transactions: "shared" }, { max: 1 });
  const texts = ["select $1::int as a", "select $1::int as b"];
  let most = 0;
  const handler: MessageHandler = async (_, { tx }) => {
    for (const n of [1, 2, 3]) for (const text of texts) await tx.query(text, [n]);
    most = Math.max(most, (await preparedIn(tx, texts[0]!)).length);
  };
  await inbox.processBatch(messages(20), handler);
  assert.equal(most, 1);
  assert.deepEqual(await preparedIn(pool, texts[0]!), []);
});

test("a named statement is prepared under its name, which the application may use before and after", async (t) => {
  const { inbox, pool } = await testInbox(t, {}, { max: 1 });
  const [early, late] = ["early", "late"].map((name) => ({ name, text: `select $1::int as ${name}` }));
  await pool.query(early!, [0]);
  for (const n of [1, 2, 3]) {
    const { result } = await inbox.process(message(`m${n}`), async (_, { tx }) =>
      (await Promise.all([early!, late!, late!].map((one) => tx.query({ ...one, values: [n] })))).map(
        ({ rows }) => rows[0],
      ),
    );
    assert.deepEqual(result, [{ early: n }, { late: n }, { late: n }]);
  }
  assert.deepEqual((await pool.query(late!, [4])).rows, [{ late: 4 }]);
  assert.deepEqual(await preparedIn(pool, late!.text), ["late"]);
});

test("a name stays usable after its statement has failed to parse, to run, or was skipped", async (t) => {
  const { inbox, pool } = await testInbox(t, {}, { max: 1 });
  const divide = { name: "divide", text: "select 6 / (n * $1) as n from divisor" };
  const behind = { name: "behind", text: "select $1::int as n" };
  const attempt = (id: string, n: number) =>
    inbox.process(message(id), (_, { tx }) =>
      Promise.all([divide, behind].map(async (one) => (await tx.query({ ...one, values: [n] })).rows[0])),
    );
  assert.match(String((await attempt("a", 1)).error), /divisor/);
  await pool.query("create table divisor as select 1 as n");
  assert.match(String((await attempt("b", 0)).error), /division by zero/);
  assert.deepEqual((await pool.query(divide, [3])).rows, [{ n: 2 }]);
  assert.deepEqual((await attempt("c", 2)).result, [{ n: 3 }, { n: 2 }]);
});

test("a named statement survives a change of its columns, and a name that is taken gives the right rows", async (t) => {
  const { inbox, pool } = await testInbox(t, {}, { max: 1 });
  await pool.query("create table one as select 1 as a");
  const read = async (id: string, text: string): Promise<unknown> =>
    (await inbox.process(message(id), async (_, { tx }) => (await tx.query({ name: "one", text })).rows[0]))
      .result;
  assert.deepEqual(await read("a", "select * from one"), { a: 1 });
  assert.deepEqual(await read("b", "select 2 as other"), { other: 2 });
  await pool.query("alter table one add b int default 2");
  assert.deepEqual(await read("c", "select * from one"), { a: 1, b: 2 });
});

test("with prepare: false, a name is ignored", async (t) => {
  const { inboxWith, pool, schema } = await testInbox(t, {}, { max: 1 });
  const inbox = inboxWith({ store: postgres(pool, { schema, prepare: false }) });
  const named = { name: "mine", text: "select $1::int", values: [1] };
  assert.equal((await inbox.process(message("a"), (_, { tx }) => tx.query(named))).outcome, "applied");
  assert.deepEqual(await preparedIn(pool, named.text), []);
});

test("a text with several statements gives a list through db, and its last result through tx", async (t) => {
  const { inboxWith, pool } = await testInbox(t);
  const text = "select 1 as a; set local lock_timeout = '5s'; select 2 as b";
  const shown = (results: unknown) =>
    (results as pg.QueryResult[]).map(({ command, rows, fields }) => [command, rows, fields.length]);
  const byHand = shown(await pool.query(text));
  const viaPool = await inboxWith({ orm: pool }).process(message("a"), async (_, { db, tx }) => [
    shown(await (db as pg.PoolClient).query(text)),
    (await tx.query(text)).rows,
  ]);
  assert.deepEqual(viaPool.result, [byHand, [{ b: 2 }]]);
  const viaKnex = await inboxWith({ orm: knex({ client: "pg" }) }).process(message("b"), async (_, { db }) =>
    shown(await (db as knex.Knex).raw(text)),
  );
  assert.deepEqual(viaKnex.result, byHand);
});

for (const reset of ["reset all", "discard all"]) {
  test(`a pool that runs "${reset}" on release gives each message a clean client`, async (t) => {
    const { inbox, pool, schema } = await testInbox(t, { transactions: "own", lanes: 2 });
    await pool.query(
      "create table entry (actor text default nullif(current_setting('app.actor', true), ''))",
    );
    pool.on("release", (error, client) => void (error || client.query(reset).catch(() => undefined)));
    const run = runOf(t, inbox, async ({ id }, { tx }) => {
      if (id.endsWith("0")) await tx.query("select set_config('app.actor', $1, false)", [id]);
      await tx.query(`insert into ${schema}.entry default values`);
    });
    await run.deliver(messages(100));
    await run.stop();
    const { rows } = await pool.query(
      `select count(*)::int as n, count(actor)::int as set from ${schema}.entry`,
    );
    assert.deepEqual(rows, [{ n: 100, set: 10 }]);
  });
}

test("the slow way for wrapped clients is logged once", async (t) => {
  const { inboxWith, pool, schema } = await testInbox(t);
  const warnings: string[] = [];
  const wrapped = {
    totalCount: 0,
    query: pool.query.bind(pool),
    on: pool.on.bind(pool),
    async connect() {
      const client = await pool.connect();
      const names = ["query", "on", "removeListener", "release"] as const;
      return Object.fromEntries(names.map((name) => [name, (client[name] as () => unknown).bind(client)]));
    },
  };
  const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
  const inbox = inboxWith({ store: postgres(wrapped, { schema }), logger });
  for (const id of ["a", "b"])
    assert.equal((await inbox.process(message(id), (_, { tx }) => tx.query("select 1"))).outcome, "applied");
  assert.equal(warnings.filter((text) => text.includes("one after another")).length, 1);
});
