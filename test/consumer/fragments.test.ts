import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, sql, statement, type InboxError, type MessageHandler } from "../../src/index.ts";
import { couldRun } from "../../src/util/sql-text/could-run.ts";
import { message, shop } from "./support.ts";
import { resultOf } from "../support/failed-call.ts";

const book = (entry: unknown) => sql`insert into public.booking (entry) values (${entry})`;

test("a fragment's parameters are numbered among the others, and its strings and comments stay as they are", () => {
  const inner = statement("'$1' || $2 || $1 || $2 -- or $1", ["a", "b"]);
  const { text, values } = sql`select ${0}, ${sql`(${inner}, ${"c"})`}${sql``} where ${1}`;
  assert.equal(text, "select $1, ('$1' || $3 || $2 || $3 -- or $1\n, $4)\n where $5");
  assert.deepEqual(values, [0, "a", "b", "c", 1]);
});

test("fragments run in own and shared transactions, each handler once", async (t) => {
  const { options, closing, bookings } = await shop(t);
  let calls = 0;
  const handler: MessageHandler = ({ id }) => {
    calls++;
    return book([sql`upper(${id})`, sql`'!'`].reduce((all, one) => sql`${all} || ${one}`)).expecting(1);
  };
  const routes = { own: { handler }, shared: { handler, transactions: "shared" } } as const;
  const consumer = closing(defineConsumer({ ...options, routes }));
  await consumer.route("own").process(message("a"));
  await consumer.route("shared").processBatch([message("b", "k"), message("c", "k")]);
  assert.deepEqual([await bookings(), calls], [["A!", "B!", "C!"], 3]);
});

test("a statement is never sent as data", async (t) => {
  const { options, closing, bookings } = await shop(t);
  const text = "insert into public.booking (entry) values ($1)";
  const mistakes: Readonly<Record<string, MessageHandler>> = {
    array: () => book([sql`1`]),
    object: () => book({ notes: [sql`1`] }),
    statement: () => statement(text, [sql`1`]),
    query: (_, { tx }) => tx.query(text, [sql`1`]),
    caught: (_, { tx }) => tx.query({ text, values: [[sql`1`]] }).catch(() => undefined),
    expecting: () => book(sql`1`.expecting(1)),
  };
  const handler: MessageHandler = (given, context) => mistakes[given.id]!(given, context);
  const route = closing(defineConsumer({ ...options, routes: { all: { handler } } })).route("all");
  for (const name of Object.keys(mistakes)) {
    const { error } = await route.process(message(name));
    assert.equal((error as InboxError | undefined)?.code, "invalid-handler", name);
  }
  assert.deepEqual(await bookings(), []);
});

test("a long list is joined from the left or from the right, whatever its depth", () => {
  const numbers = Array.from({ length: 30_000 }, (_, n) => n);
  const rows = numbers.map((n) => sql`(${n})`);
  const whole = { text: numbers.map((n) => `($${n + 1})`).join(", "), values: numbers };
  const left = rows.reduce((all, one) => sql`${all}, ${one}`);
  const right = rows.reduceRight((all, one) => sql`${one}, ${all}`);
  for (const { text, values } of [left, right]) assert.deepEqual({ text, values }, whole);
});

test("a joined statement has the fields of any other, and keeps what its fragments held when it was built", () => {
  const values = ["a"];
  const inner = sql`${statement("$1", values)} || $1 || '$1'`;
  const outer = sql`select ${0}, ${inner}, ${inner}`;
  values[0] = "b";
  Object.assign(inner, { text: "$1::text" });
  const text = "select $1, $2 || $2 || '$1', $3 || $3 || '$1'";
  const { expectRows, ...copy } = { ...outer.expecting(1) };
  assert.deepEqual([copy.text, copy.values, expectRows], [text, [0, "a", "a"], 1]);
  assert.deepEqual(Object.keys(outer), Object.keys(sql`select 1`));
  assert.deepEqual(JSON.parse(JSON.stringify(outer)), { text, values: [0, "a", "a"] });
  assert.equal(sql`select ${0}, ${inner}`.text, "select $1, $2::text");
});

test("a joined statement may be frozen deeply, and keeps the parts that it was built from", () => {
  function freeze<T extends object>(object: T): T {
    for (const key of Reflect.ownKeys(object)) {
      const inner: unknown = Reflect.get(object, key);
      if (typeof inner === "object" && inner !== null) freeze(inner);
    }
    return Object.freeze(object);
  }
  const frozen = freeze(sql`where ${sql`a = ${1}`}`);
  assert.deepEqual([frozen.text, frozen.values], ["where a = $1", [1]]);
  const parts = Object.assign(["select ", " from t ", ""], { raw: [] });
  const joined = sql(parts, 0, frozen);
  parts[0] = "delete ";
  assert.deepEqual([joined.text, joined.values], ["select $1 from t where a = $2", [0, 1]]);
});

test("an unused fragment is not dropped work, but an unused statement is", async (t) => {
  const { options, closing, bookings } = await shop(t);
  let calls = 0;
  const handler: MessageHandler = ({ id }) => {
    calls++;
    const choices = {
      empty: sql``,
      joined: sql`and ${sql`n > ${0}`}`,
      shown: sql`, ${1}`,
      taken: sql`upper(${id})`,
    };
    assert.equal(choices.shown.text, ", $1");
    if (id === "dropped") void sql`${sql`delete from public.booking`} where ${sql`true`}`;
    return book(choices.taken);
  };
  const routes = { own: { handler }, shared: { handler, transactions: "shared" } } as const;
  const consumer = closing(defineConsumer({ ...options, routes }));
  await consumer.route("own").process(message("a"));
  await consumer.route("shared").processBatch([message("b", "k"), message("c", "k")]);
  assert.deepEqual([await bookings(), calls], [["A", "B", "C"], 3]);
  const { error } = await consumer.route("own").process(message("dropped")).catch(resultOf);
  assert.equal((error as InboxError | undefined)?.code, "dropped-work");
});

test("only a text that is clearly a part of a statement counts as a fragment", () => {
  const whole = [
    "/* why */ UPDATE t set a = 1",
    'update "in" as t set a = 1',
    "insert into t default values",
    "insert into t (select 1)",
    "delete from t",
    "merge into t using s on true when matched then do nothing",
    "with a as (select 1), b (n) as (select 2) delete from t",
    "with a as (delete from t) (select 1)",
    "select *, -1 from t",
    "(select pay(1)) union (select 2)",
    "call pay(1)",
    "do $$ begin end $$",
    "truncate t",
    "notify paid",
    "set local lock_timeout = 1",
    "set app.tenant = 'a'",
    "set search_path = a",
    "comment on table t is 'a'",
    "analyze",
    "; lock t",
  ];
  const parts = [
    "",
    "-- update t set a = 1",
    "$1",
    "'delete from t'",
    ", note = $1",
    "and id in (select 1)",
    "($1, $2)",
    "(select 1) as n",
    "order by 1",
    "for update",
    "set paid = true",
    "set (a, b) = (1, 2)",
    "comment = $1",
    "start desc",
    "end",
    "do nothing",
    "do update set a = 1",
    "update set a = 1",
    "update t",
    "insert (a) values (1)",
    "insert into t (a, b)",
    "fetch first 10 rows only",
    "with a as (select 1), b (n) as (select 2)",
    "with ordinality",
  ];
  assert.deepEqual([...whole, ...parts].filter(couldRun), whole);
});
