import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { postgres, sql, type MessageHandler } from "../../../src/index.ts";
import { testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { gate, testInbox } from "../support.ts";

const keyed = (id: string) => ({ producer: "shop", id, key: "k", payload: "{}" });
const failsWhen = (opened: Promise<unknown>): Promise<never> =>
  opened.then(() => Promise.reject(new Error("The other work fails.")));

for (const caller of ["handler", "callback"])
  test(`a ${caller} that stops waiting for a call with its key keeps the key until that call's callbacks have run`, async (t) => {
    const { inbox } = await testInbox(t);
    const [filling, mayFill] = [gate(), gate()];
    const seen: string[] = [];
    const fee: MessageHandler = (_, { afterCommit }) =>
      afterCommit(async () => {
        filling.open();
        await mayFill.opened;
        seen.push("cache");
      });
    let borrower: Promise<unknown> | undefined;
    const passOn = async (): Promise<void> =>
      void (await Promise.all([(borrower = inbox.process(keyed("fee"), fee)), failsWhen(filling.opened)]));
    await inbox.process(keyed("order"), (_, { afterCommit }) =>
      caller === "handler" ? passOn() : afterCommit(passOn),
    );
    const next = inbox.process(keyed("next"), () => void seen.push("next"));
    // Time enough for a message to run, if its key were free.
    for (const id of ["a", "b", "c"]) await inbox.process({ ...keyed(id), key: id }, () => undefined);
    mayFill.open();
    await Promise.all([borrower, next]);
    assert.deepEqual(seen, ["cache", "next"]);
  });

/** A handler passes on a fee with its own key, and fails while that waits for a row. Then another process handles the key. */
async function failBesideFee(t: TestContext, waitsIn: "statement" | "commit") {
  const { inbox, inboxWith, pool, schema } = await testInbox(t);
  const elsewhere = inboxWith({ store: postgres(await testPool(t, { schema }), { schema }) });
  await pool.query(`
    insert into account (id) values (1), (2);
    create table fee (account int references account ${waitsIn === "commit" ? "deferrable initially deferred" : ""})`);
  const blocker = await pool.connect();
  await blocker.query("begin; select from account where id = 2 for update");
  const waiting = (count: number): Promise<unknown> =>
    until(async () => {
      // After its first try, a message waits for its key before it locks any table.
      const { rowCount } = await pool.query(
        `select distinct pid from pg_locks w join pg_locks l using (pid) left join pg_class c on c.oid = l.relation
          where not w.granted
            and (c.relnamespace = $1::regnamespace or (w.classid::bigint << 32) | w.objid::bigint = hashtextextended($2, 0))`,
        [schema, `${schema}\n${inbox.consumer}\n\nk`],
      );
      return rowCount === count;
    });
  const fee = () => [
    sql`update account set balance = balance - 1 where id = 1`,
    sql`insert into fee values (2)`,
  ];
  const blocked = gate();
  let borrower: Promise<unknown> | undefined;
  const order = inbox.process(keyed("order"), async () => {
    await Promise.all([(borrower = inbox.process(keyed("fee"), fee)), failsWhen(blocked.opened)]);
  });
  await waiting(1);
  blocked.open();
  // A statement may be waiting for a row of the handler, so the handler does not wait for it.
  if (waitsIn === "statement") await order;
  const next = elsewhere.process(keyed("next"), async (_, { tx }) => {
    const { rows } = await tx.query<{ old: number }>("select balance::int as old from account where id = 1");
    await tx.query("update account set balance = $1 where id = 1", [rows[0]!.old + 50]);
  });
  await waiting(2);
  await blocker.query("rollback");
  blocker.release();
  await Promise.all([order, borrower, next]);
  return (await pool.query<object>("select balance::int from account where id = 1")).rows;
}

test("a handler that fails keeps the lock of its key while the call that it awaited commits", async (t) => {
  assert.deepEqual(await failBesideFee(t, "commit"), [{ balance: 49 }]);
});

test("a call runs again if the handler that awaited it fails before its statements have run", async (t) => {
  assert.deepEqual(await failBesideFee(t, "statement"), [{ balance: 49 }]);
});
