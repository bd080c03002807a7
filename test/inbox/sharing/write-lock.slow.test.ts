// After a conflict, shared transactions of plain statements wait for each other on the server.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sql, type Handler, type Message } from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import type { LaneTransaction } from "../../../src/store/transaction/lane-transaction.ts";
import { until } from "../../support/wait.ts";
import { message, testInbox, type TestInbox } from "../support.ts";

const credit = (given: Message) => sql`update account set balance = balance + 1 where id = ${given.json()}`;

const payments = (name: string, length: number) =>
  Array.from({ length }, (_, n) => message(`${name}${n}`, { key: `${name}${n}`, payload: String(n) }));

const total = async ({ pool }: TestInbox): Promise<number> =>
  (await pool.query<{ n: number }>("select sum(balance)::int as n from account")).rows[0]!.n;

/** Handles 100 payments, of which one meets a row of the application. `queue` stands in for `queueBehind`. */
async function meetTheApplication(
  one: TestInbox,
  handler: Handler,
  queue: (tx: LaneTransaction, lock: string, waitMs: number) => Promise<unknown>,
): Promise<void> {
  const { store, pool } = one;
  const inbox = one.inboxWith({
    transactions: "auto",
    lanes: 2,
    maxTransactionMs: 60_000,
    retry: { maxAttempts: 1 },
    limits: { slowStart: false },
    store: {
      ...store,
      async begin(name, options) {
        const tx = await store.begin(name, options);
        return { ...tx, queueBehind: (lock, waitMs) => queue(tx, lock, waitMs) };
      },
    },
  });
  await pool.query("insert into account select generate_series(0, 99)");
  await inbox.processBatch(payments("first", 20), handler);
  const application = await pool.connect();
  await application.query("begin; select from account where id = 25 for update");
  const processed = inbox.processBatch(payments("m", 100), handler);
  await until(async () => (await total(one)) === 119);
  await application.query("commit");
  application.release();
  assert.deepEqual(new Set((await processed).map(({ outcome }) => outcome)), new Set(["applied"]));
  const { rows } = await pool.query("select from account where balance <> 1 + (id < 20)::int");
  assert.equal(rows.length, 0);
  assert.deepEqual(one.logged, []);
}

test("plain statements take one write lock after a conflict", async (t) => {
  const locks = new Set<string>();
  await meetTheApplication(await testInbox(t), credit, (tx, lock, waitMs) => {
    locks.add(lock);
    return tx.queueBehind(lock, waitMs);
  });
  assert.equal(locks.size, 1);
});

test("a batch handler takes none", async (t) => {
  let asked = 0;
  const handler = batch((messages) => messages.map(credit));
  await meetTheApplication(await testInbox(t), handler, (tx, lock, waitMs) => {
    asked++;
    return tx.queueBehind(lock, waitMs);
  });
  assert.equal(asked, 0);
});

test("messages whose transaction never gets the write lock are applied once, without a failed attempt", async (t) => {
  const one = await testInbox(t);
  const holder = await one.pool.connect();
  await holder.query("begin");
  await holder.query("select pg_advisory_xact_lock(hashtextextended($1, 0))", [one.schema]);
  const missed: Promise<unknown>[] = [];
  await meetTheApplication(one, credit, (tx) => {
    missed.push(tx.queueBehind(one.schema, 5));
    return missed.at(-1)!;
  });
  await holder.query("commit");
  holder.release();
  const codes = (await Promise.all(missed)).map((error) => (error as { code: string }).code);
  assert.deepEqual(new Set(codes), new Set(["55P03"]));
});

test("statements wait for the holder of the write lock, and then keep their short limit for locks", async (t) => {
  const { store, pool, schema } = await testInbox(t);
  await pool.query("insert into account values (1)");
  async function credited() {
    const tx = await store.begin(
      { consumer: "books", handlerVersion: "1" },
      {
        isolation: "read committed",
        claimLockTimeoutMs: 100,
        workLockTimeoutMs: 15,
        connectTimeoutMs: 30_000,
      },
    );
    tx.claimNothing();
    await tx.begun();
    const missed = tx.queueBehind(schema, 60_000);
    const text =
      "update account set balance = balance + 1 returning balance::int, current_setting('lock_timeout')";
    return { tx, missed, answer: tx.query({ text }) };
  }
  const first = await credited();
  await first.answer;
  const second = await credited();
  await pool.query("select pg_sleep(0.1)");
  await first.tx.commit();
  assert.deepEqual((await second.answer).rows, [{ balance: 2, current_setting: "15ms" }]);
  assert.equal(await second.missed, undefined);
  await second.tx.commit();
});

test("a single lane has nobody to wait for, and takes all messages at once", async (t) => {
  const { inbox, pool } = await testInbox(t, {
    transactions: "auto",
    lanes: 1,
    maxTransactionMs: 60_000,
    limits: { slowStart: false },
  });
  await pool.query("insert into account select generate_series(0, 99)");
  await inbox.processBatch(payments("first", 20), credit);
  await inbox.processBatch(payments("m", 100), credit);
  const { rows } = await pool.query("select count(*)::int from account group by xmin::text");
  assert.deepEqual(rows, [{ count: 100 }]);
});
