import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { sql, statement, type MessageHandler } from "../../../src/index.ts";
import { postgres } from "../../../src/store/postgres.ts";
import { postgresJsClient } from "../../store/drivers/subject.ts";
import { message, testInbox } from "../support.ts";

/** An inbox on this driver, two accounts, and a credit with a value that the driver cannot convert. */
async function bank(t: TestContext, driver: string) {
  const { pool, url, schema, inboxWith } = await testInbox(t);
  await pool.query("insert into account values (1, 100), (2, 0)");
  const over = driver === "pg" ? pool : postgresJsClient(t, url, { prepare: driver === "postgres.js" });
  const credit = `update ${schema}.account set balance = balance + 10 where id = 2 and $1::jsonb is not null`;
  return {
    inbox: inboxWith({ store: postgres(over, { schema }), retry: { maxAttempts: 50 } }),
    debit: statement(`update ${schema}.account set balance = balance - 10 where id = 1`),
    credit: statement(credit, [{ amount: 10n }]),
    balances: async () =>
      (await pool.query<{ n: number }>("select balance::int as n from account order by id")).rows.map(
        ({ n }) => n,
      ),
  };
}

for (const driver of ["pg", "postgres.js", "postgres.js without prepare"]) {
  test(`${driver}: nothing commits if the driver refuses a statement that the handler does not await`, async (t) => {
    const { inbox, debit, credit, balances } = await bank(t, driver);
    const handlers: Record<string, MessageHandler> = {
      returned: () => [debit, credit],
      "returned first": () => [credit, debit],
      "with a NUL": () => [debit, statement("select '\0'")],
      "with too many values": () => [debit, statement("select 1", Array(65_536).fill(1))],
      async forgotten(_, { tx }) {
        void tx.query(credit);
        await tx.query(debit);
      },
    };
    for (const [name, handler] of Object.entries(handlers))
      // After its first refusal, postgres.js gets the statements one by one.
      for (const delivery of [1, 2]) {
        const { outcome } = await inbox.process(message(name), handler);
        assert.deepEqual([outcome, await balances()], ["failed", [100, 0]], `${name}, delivery ${delivery}`);
      }
    const { error } = await inbox.process(message("why"), handlers["returned"]!);
    assert.match(String(error), /BigInt/);
  });

  test(`${driver}: a handler recovers with a savepoint without awaiting the statements behind the failed one`, async (t) => {
    const { inbox, debit, balances } = await bank(t, driver);
    const { error } = await inbox.process(message("a"), async (_, { tx }) => {
      await tx.query("savepoint s");
      for (let round = 0; round < 2; round++) {
        const [failing] = [tx.query("select 1 / 0"), tx.query(debit)];
        await failing.catch(() => tx.query("rollback to savepoint s"));
      }
      await tx.query(debit);
    });
    assert.deepEqual([error, await balances()], [undefined, [90, 0]]);
  });

  test(`${driver}: a handler that catches the driver's refusal commits its other statements`, async (t) => {
    const { inbox, debit, balances } = await bank(t, driver);
    const { outcome } = await inbox.process(message("a"), async (_, { tx }) => {
      await assert.rejects(tx.query("select '\0'"), TypeError);
      await tx.query(debit);
    });
    assert.deepEqual([outcome, await balances()], ["applied", [90, 0]]);
  });
}

test("in a shared transaction, only the message with the refused statement fails", async (t) => {
  const { inboxWith, effects } = await testInbox(t);
  const outcomes = await inboxWith({ transactions: "shared" }).processBatch(
    ["a", "b", "c"].map((id) => message(id)),
    ({ id }) => [sql`insert into applied values (${id})`, sql`select ${id === "b" ? { n: 1n } : {}}::jsonb`],
  );
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    ["applied", "failed", "applied"],
  );
  assert.deepEqual(await effects(), { a: 1, c: 1 });
});
