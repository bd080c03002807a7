import assert from "node:assert/strict";
import { test } from "node:test";
import { statement } from "../../../src/index.ts";
import { message, testInbox } from "../support.ts";

const count = 50;
const stamped = "create table entry (amount int default 1, at timestamptz default now())";
const counter = `create table entry (id int primary key, amount int, at timestamptz);
                 insert into entry values (1, 0, '2000-01-01')`;
const unique = "create table entry (amount int default 1, at timestamptz unique)";
const insert = "insert into entry (amount) values (1) on conflict do nothing";

/** With a transaction for each message, each of these adds 1 to the amounts. */
const cases: Record<string, [tables: string, text: string, values?: unknown[]]> = {
  "a number in a unique key": [
    "create table entry (amount int, at_us bigint default extract(epoch from now()) * 1e6 unique)",
    insert,
  ],
  "a text in a unique key": [
    "create table entry (amount int, reference text default to_char(now(), 'HH24MISSUS') unique)",
    insert,
  ],
  "a unique key that the statement fills": [
    "create table entry (amount int, reference text unique)",
    "insert into entry values (1, now()) on conflict do nothing",
  ],
  "a generated column": [
    `${stamped}; alter table entry add age interval generated always as (at - '2000-01-01Z') stored unique`,
    insert,
  ],
  "a condition on a text": [
    "create table entry (amount int, was text, is_now text); insert into entry values (0, 'a', 'b')",
    "update entry set amount = amount + 1, was = is_now, is_now = now() where was <> is_now",
  ],
  "the condition of a join": [
    counter,
    `update entry set amount = entry.amount + 1, at = now()
       from entry as old_entry join (values (1)) as one (id) on old_entry.at < now()`,
  ],
  arithmetic: [
    counter,
    "update entry set amount = amount + sign(extract(epoch from now() - at)), at = now()",
  ],
  "a whole row": [
    "create table entry (amount int, at timestamptz, was text); insert into entry values (0, '2000-01-01', '')",
    `update entry e set at = now(), was = to_jsonb(e) ->> 'at',
                        amount = amount + (was <> to_jsonb(e) ->> 'at')::int`,
  ],
  "the parameter now()": [unique, "insert into entry (at) values ($1) on conflict do nothing", ["NOW()"]],
  "a field of a JSON parameter": [
    unique,
    "insert into entry (at) values (($1::jsonb ->> 'at')::timestamptz) on conflict do nothing",
    [{ at: "now" }],
  ],
};

const messages = Array.from({ length: count }, (_, n) => message(`m${n}`, { key: `k${n}` }));
const options = {
  transactions: "auto",
  lanes: 1,
  maxTransactionMs: 60_000,
  retry: { maxAttempts: 1 },
} as const;

test("the time of a shared transaction decides nothing", async (t) => {
  const { pool, inboxWith } = await testInbox(t, options);
  const booked: Record<string, number> = {};
  for (const [at, [name, [tables, text, values]]] of Object.entries(cases).entries()) {
    await pool.query(`drop table if exists entry; ${tables}`);
    await inboxWith({ consumer: `case-${at}` }).processBatch(messages, () => statement(text, values));
    const { rows } = await pool.query<{ sum: number }>("select sum(amount)::int from entry");
    booked[name] = rows[0]!.sum;
  }
  assert.deepEqual(booked, Object.fromEntries(Object.keys(cases).map((name) => [name, count])));
});

test("a handler that reads the stored time gets another for each message", async (t) => {
  const { pool, inboxWith } = await testInbox(t, options);
  await pool.query(stamped);
  const types = { getTypeParser: () => (text: string) => text };
  for (const [at, returned] of ["at", "*", "entry"].entries()) {
    const seen = new Set<string>();
    await inboxWith({ consumer: `case-${at}` }).processBatch(messages, async (_, { tx }) => {
      const { rows } = await tx.query({ text: `${insert} returning ${returned}`, types });
      seen.add(JSON.stringify(rows));
    });
    assert.equal(seen.size, count, returned);
  }
});

test("messages that only store the time each get their own, with or without a key", async (t) => {
  const { pool, inboxWith } = await testInbox(t, options);
  await pool.query(stamped);
  const keyless = messages.map(({ id }) => message(`${id}-keyless`));
  for (const [at, text] of [insert, "insert into entry values (1, current_timestamp)"].entries())
    await inboxWith({ consumer: `case-${at}` }).processBatch([...messages, ...keyless], () =>
      statement(text),
    );
  const { rows } = await pool.query("select count(distinct at)::int as times from entry");
  assert.deepEqual(rows, [{ times: 4 * count }]);
});

test("an update shares transactions although its table has a default that uses the time", async (t) => {
  const { pool, inbox } = await testInbox(t, options);
  await pool.query(`${stamped}; insert into entry select generate_series(0, ${count - 1})`);
  await inbox.processBatch(messages, ({ id }) =>
    statement("update entry set amount = -1 where amount = $1", [id.slice(1)]),
  );
  const { rows } = await pool.query(
    "select sum(amount)::int, count(distinct xmin::text) < 30 as shared from entry",
  );
  assert.deepEqual(rows, [{ sum: -count, shared: true }]);
});

test("a row that breaks a foreign key that is not valid can be updated by many messages", async (t) => {
  const { pool, inbox } = await testInbox(t, options);
  await pool.query(`${counter}; alter table entry add foreign key (id) references account not valid`);
  let calls = 0;
  await inbox.processBatch(messages, () => {
    calls++;
    return statement("update entry set amount = amount + 1");
  });
  const { rows } = await pool.query("select amount from entry");
  assert.deepEqual({ rows, calls }, { rows: [{ amount: count }], calls: count });
});
