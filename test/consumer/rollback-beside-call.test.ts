import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import type pg from "pg";
import { defineConsumer, sent, versions } from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { books, message, shop } from "./support.ts";

const mail = (id: string, tenant?: string) => ({ destination: "email", id, tenant, json: {} }) as const;

async function desk(t: TestContext, more: object = {}) {
  const { options, closing, pool } = await shop(t);
  const routes = { orders: { handler: books("handler"), ...more } };
  const destinations = { email: { deliver: () => sent() } };
  const consumer = closing(defineConsumer({ ...options, routes, destinations }));
  const count = async (table: string) => (await pool.query(`select from inbox.${table}`)).rowCount;

  /** Runs `call` beside a branch that throws after so many statements. pg then sends ROLLBACK between two statements of the call. */
  async function besideFailure(statements: number, call: (tx: pg.ClientBase) => Promise<unknown>) {
    const tx = await pool.connect();
    await tx.query("begin");
    const called = call(tx).then(
      () => undefined,
      (error: { code?: string }) => error.code,
    );
    for (let done = 0; done < statements; done++) await tx.query("select");
    await tx.query("rollback");
    const code = await called;
    tx.release();
    return code;
  }
  return { pool, outbox: consumer.outbox, route: consumer.route("orders"), count, besideFailure };
}

const moments = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9];

test("no effect is stored, cancelled or replaced after another branch has rolled back", async (t) => {
  const { pool, outbox, besideFailure } = await desk(t);
  await inTransaction(pool, (tx) => outbox.send(tx, mail("kept")));
  const waiting = async () =>
    (await pool.query<object>("select message_id, state, payload from inbox.waiting")).rows;
  const before = await waiting();
  const calls = [
    (tx: pg.ClientBase) => outbox.send(tx, mail("a")),
    (tx: pg.ClientBase) => outbox.send(tx, mail("a", "acme")),
    (tx: pg.ClientBase) => outbox.sendAll(tx, [mail("a"), mail("b")]),
    (tx: pg.ClientBase) => outbox.cancel(tx, { destination: "email", id: "kept" }),
    (tx: pg.ClientBase) => outbox.replace(tx, { ...mail("kept"), json: { other: true } }),
  ];
  for (const call of calls) {
    const codes = new Set();
    for (const moment of moments) codes.add(await besideFailure(moment, call));
    assert.deepEqual(codes, new Set(["not-a-transaction", undefined]));
    assert.deepEqual(await waiting(), before);
  }
});

test("no message is stored or claimed after another branch has rolled back", async (t) => {
  const { route, count, besideFailure } = await desk(t, { history: "1d" });
  for (const moment of moments) {
    await besideFailure(moment, (tx) => route.acceptInTransaction(tx, message("a")));
    await besideFailure(moment, (tx) => route.processInTransaction(tx, message("b"), () => 1));
  }
  assert.deepEqual([await count("message"), await count("waiting"), await count("inbox_history")], [0, 0, 0]);
});

const protect = versions({ entity: () => "account", version: () => 1 });

test("no version moves after another branch has rolled back", async (t) => {
  const { route, count, besideFailure } = await desk(t, { protect });
  for (const moment of moments)
    await besideFailure(moment, (tx) => route.processInTransaction(tx, message("a"), () => 1));
  assert.equal(await count("entity where version is not null"), 0);
});

test("a route without ids runs no work on a client outside a transaction", async (t) => {
  const { pool, route } = await desk(t, { protect });
  const wrapper = { query: (text: string, values?: unknown[]) => pool.query(text, values) };
  await assert.rejects(
    route.processInTransaction(wrapper, message("a"), () => assert.fail("The work ran.")),
    { code: "not-a-transaction" },
  );
});

test("a version moves although the work changes how times are written", async (t) => {
  const { pool, route, count } = await desk(t, { protect });
  const { outcome } = await inTransaction(pool, (tx) =>
    route.processInTransaction(tx, message("a"), async () => {
      await tx.query("set local time zone 'Asia/Kolkata'; set local datestyle = 'SQL, DMY'");
    }),
  );
  assert.equal(outcome, "applied");
  assert.equal(await count("entity where version = 1"), 1);
});
