import assert from "node:assert/strict";
import test from "node:test";
import { sql, type MessageHandler } from "../../src/index.ts";
import { batch } from "../support/route.ts";
import { certification } from "../../src/testing.ts";
import { common, declaring, type Subject } from "./support.ts";

async function sharingCase(subject: Subject): Promise<void> {
  const messages = Array.from({ length: 10 }, (_, amount) => ({ payload: { amount } }));
  const cases = certification({ ...(await common()), messages, ...declaring(subject) });
  await cases.find(({ name }) => name.includes("in one transaction"))!.run();
}

test("the sharing case puts all messages into one transaction, up to maxBatch", async () => {
  for (const [declared, expected] of [
    [{ options: { maxTransactionMs: 1 } }, [10]],
    [{ options: { maxBatch: 7 } }, [7, 3]],
    [{ route: { transactions: "own" } }, []],
  ] as const) {
    const sizes: number[] = [];
    const handler = batch(({ length }) => {
      if (length > 1) sizes.push(length);
      return sql`update account set balance = balance + ${length}`;
    });
    await sharingCase({ handler, ...declared });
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
    sharingCase({ handler, route: { transactions: "shared" } }),
    /expected: id a, balance 110\s+found: +id a, balance 155/,
  );
});
