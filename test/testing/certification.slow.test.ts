import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import { batch, sql, type MessageHandler } from "../../src/index.ts";
import { certification, type CertificationOptions } from "../../src/testing/testing.ts";
import { testUrl } from "../support/postgres.ts";
import { right, wrong } from "./handlers.ts";

const common = async () => ({
  prepare: (db: pg.Pool) =>
    db.query(`
      create table account (id text primary key, balance int not null);
      insert into account values ('a', 100), ('b', 0);
      create table entry (id bigserial primary key, token uuid not null default gen_random_uuid(), account text,
        amount int, note jsonb, at timestamptz not null default now())`),
  messages: [5, 7].map((amount) => ({ payload: { account: "a", amount } })),
  url: await testUrl(),
});

for (const [name, subject] of Object.entries(right)) {
  test(`a right handler passes: ${name}`, async () => {
    for (const { name: what, run } of certification({ ...(await common()), ...subject }))
      await assert.doesNotReject(run, what);
  });
}

for (const [name, { found, says, ...subject }] of Object.entries(wrong)) {
  test(`a wrong handler is caught: it ${name}`, async () => {
    const cases = certification({ ...(await common()), ...subject });
    const { run } = cases.find((one) => one.name.includes(found))!;
    await assert.rejects(run, says);
  });
}

async function sharingCase(subject: Pick<CertificationOptions, "handler" | "options">): Promise<void> {
  const messages = Array.from({ length: 10 }, (_, amount) => ({ payload: { amount } }));
  const cases = certification({ ...(await common()), messages, ...subject });
  await cases.find(({ name }) => name.includes("in one transaction"))!.run();
}

test("the sharing case puts all messages into one transaction, up to maxBatch", async () => {
  for (const [options, expected] of [
    [{ maxTransactionMs: 1 }, [10]],
    [{ maxBatch: 7 }, [7, 3]],
    [{ transactions: "own" }, []],
  ] as const) {
    const sizes: number[] = [];
    const handler = batch(({ length }) => {
      if (length > 1) sizes.push(length);
      return sql`update account set balance = balance + ${length}`;
    });
    await sharingCase({ handler, options });
    assert.deepEqual(sizes, expected);
  }
});

test("a handler that needs its own transaction fails the sharing case only if its options ask for sharing", async () => {
  const handler: MessageHandler = () => [
    sql`create temporary table if not exists item (n int) on commit drop`,
    sql`insert into item values (1)`,
    sql`update account set balance = balance + (select sum(n) from item) where id = 'a'`,
  ];
  await assert.doesNotReject(sharingCase({ handler }));
  await assert.rejects(
    sharingCase({ handler, options: { transactions: "shared" } }),
    /expected: id a, balance 110\s+found: +id a, balance 155/,
  );
});

const throwsText = (): never => {
  throw "no account";
};

const hopeless: readonly (readonly [name: string, handler: CertificationOptions["handler"], says: RegExp])[] =
  [
    ["throws a text", throwsText, /fails for the message "message-1": .*no account/],
    ["begins a transaction", (_, { tx }) => tx.query("begin"), /must not end its transaction/],
    ["changes nothing", () => undefined, /change no table/],
    ["needs another table", (_, { tx }) => tx.query("delete from nowhere"), /nowhere.*Create it in prepare/],
    ["never ends", () => new Promise(() => undefined), /took longer than 50 ms/],
  ];
for (const [name, handler, says] of hopeless) {
  test(`a certification says why it cannot judge a handler that ${name}`, async () => {
    const options = name === "never ends" ? { handlerTimeoutMs: 50 } : {};
    const [first] = certification({ ...(await common()), handler, options });
    await assert.rejects(first!.run, says);
  });
}

test("a certification refuses an ORM that would change the application's own database", async () => {
  const given = await common();
  const orm = { getQueryInterface: () => undefined, transaction: () => undefined, addHook: () => undefined };
  assert.throws(() => certification({ ...given, handler: () => undefined, options: { orm } }), {
    code: "invalid-option",
    message: /^Sequelize has connections of its own/,
  });
});
