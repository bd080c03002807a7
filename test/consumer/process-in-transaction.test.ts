import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type pg from "pg";
import { z } from "zod";
import {
  defineConsumer,
  formats,
  ignored,
  quarantine,
  retryIn,
  sql,
  type Message,
  type MessageHandler,
  type MessageInput,
  type RouteDefinition,
} from "../../src/index.ts";
import { injected } from "../../src/integrations/nestjs/injected.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { testPool } from "../support/postgres.ts";
import { books, message, shop } from "./support.ts";

const ann = { by: "ann", why: "a test" };
const book = ({ id }: Message) => sql`insert into public.booking (entry) values (${`work: ${id}`})`;
const mustNotRun = (): never => assert.fail("The work ran.");

/** A consumer with the route `orders`. `join` calls that route in a transaction, and commits unless the call rejects. */
async function orders(t: TestContext, definition: Partial<RouteDefinition> = {}) {
  const desk = await shop(t);
  const routes = { orders: { handler: books("handler"), ...definition } };
  const open = (more: object = {}) => desk.closing(defineConsumer({ ...desk.options, routes, ...more }));
  const consumer = open();
  const route = consumer.route("orders");
  const join = (given: MessageInput, work: (message: Message) => unknown = book) =>
    inTransaction(desk.pool, (tx) => route.processInTransaction(tx, given, work));
  return { ...desk, open, consumer, route, join };
}

test("the work runs in place of the handler, and a copy is a duplicate by every way in", async (t) => {
  const { route, join, pool, bookings } = await orders(t);
  const first = await inTransaction(pool, (tx) =>
    route.processInTransaction(tx, message("a"), async ({ id }) => {
      await tx.query("insert into booking (entry) values ($1)", [`by hand: ${id}`]);
      assert.deepEqual(await bookings(), [], "The caller has not committed yet.");
      return 7;
    }),
  );
  assert.deepEqual(first, { outcome: "applied", result: 7 });
  assert.deepEqual(await join(message("a"), mustNotRun), { outcome: "duplicate" });
  assert.equal((await route.process(message("a"))).outcome, "duplicate");
  assert.equal((await route.accept(message("a"))).outcome, "duplicate");

  await route.process(message("b"));
  assert.deepEqual(await join(message("b"), mustNotRun), { outcome: "duplicate" });
  await join(message("c"));
  assert.deepEqual(await bookings(), ["by hand: a", "handler: b", "work: c"]);
});

test("a rollback undoes the work, and frees the id", async (t) => {
  const { route, join, pool, bookings } = await orders(t);
  const undone = inTransaction(pool, async (tx) => {
    assert.equal((await route.processInTransaction(tx, message("a"), book)).outcome, "applied");
    throw new Error("The caller has changed its mind.");
  });
  await assert.rejects(undone, /changed its mind/);
  assert.deepEqual(await bookings(), []);
  assert.equal((await join(message("a"))).outcome, "applied");
  assert.deepEqual(await bookings(), ["work: a"]);
});

test("it rejects if the work fails, puts its message off or drops a statement, and counts no attempt", async (t) => {
  const { join, pool, admin, bookings } = await orders(t);
  const cases: readonly [(message: Message) => unknown, object][] = [
    [() => Promise.reject(new Error("No account.")), { message: "No account." }],
    [() => retryIn(1), { code: "invalid-handler" }],
    [() => quarantine("It is wrong."), { code: "invalid-handler" }],
    [() => ignored("No such team."), { code: "invalid-handler" }],
    [(given) => void book(given), { code: "dropped-work" }],
    [() => new Error("No account."), { code: "dropped-work" }],
    [(given) => () => book(given), { code: "dropped-work" }],
    [() => ({ text: "insert into booking (entry) values ($1)", values: ["a"] }), { code: "dropped-work" }],
  ];
  for (const [work, error] of cases) await assert.rejects(join(message("a"), work), error, String(work));
  assert.deepEqual(
    [(await pool.query("select from inbox.attempt")).rowCount, await admin.countQuarantine()],
    [0, 0],
  );
  await join(message("a"));
  assert.deepEqual(await bookings(), ["work: a"]);
});

test("it refuses a pool for a transaction, and work that is not a function", async (t) => {
  const { route, join, pool } = await orders(t);
  await assert.rejects(route.processInTransaction(pool as unknown, message("a"), mustNotRun), {
    code: "not-a-transaction",
  });
  await assert.rejects(join(message("a"), { handleBatch: mustNotRun } as never), {
    code: "invalid-option",
    message: /needs a function as its work/,
  });
  assert.equal((await pool.query("select from inbox.message")).rowCount, 0);
});

test("a conflict stays in the route's quarantine although the caller rolls back", async (t) => {
  const { route, join, pool, admin } = await orders(t);
  await join(message("a"));
  const tx = await pool.connect();
  onTestEnd(t, () => tx.release(true));
  await tx.query("begin");
  const { outcome } = await route.processInTransaction(tx, { ...message("a"), payload: "[]" }, mustNotRun);
  await tx.query("rollback");
  assert.equal(outcome, "conflict");
  assert.deepEqual(
    (await admin.listQuarantine()).map(({ code, messageId, source }) => [code, messageId, source]),
    [["payload-conflict", "a", "orders"]],
  );
});

test("a message behind a parked key is stored, and the route's handler applies it later", async (t) => {
  let isMended = false;
  const handler: MessageHandler = (...given) =>
    isMended ? books("handler")(...given) : quarantine("Not yet.");
  const { consumer, route, join, bookings, retryAll } = await orders(t, { handler });
  await route.accept(message("a", "k"));
  await consumer.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual(await join(message("b", "k"), mustNotRun), { outcome: "stored" });
  isMended = true;
  await retryAll();
  await consumer.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual(await bookings(), ["handler: a", "handler: b"]);
});

for (const [what, scope] of [
  ["consumer", "shop"],
  ["route", { consumer: "shop", route: "orders" }],
] as const)
  test(`it rejects during a pause of the ${what}, and claims nothing`, async (t) => {
    const { open, route, pool, admin } = await orders(t);
    await route.process(message("before"));
    // A new process, so that it has no earlier answer about the pause.
    const join = (work: (message: Message) => unknown) =>
      inTransaction(pool, (tx) => open().route("orders").processInTransaction(tx, message("a"), work));
    await admin.pause(scope, ann);
    await assert.rejects(join(mustNotRun), { code: "consumer-paused" });
    await admin.resume(scope, ann);
    assert.equal((await join(book)).outcome, "applied");
  });

test("it rejects with busy if an old snapshot on the only connection cannot see a pause", async (t) => {
  const { open, url } = await orders(t);
  const pool: pg.Pool = await testPool(t, { url, max: 1 });
  const route = open({ pool }).route("orders");
  const tx = await pool.connect();
  onTestEnd(t, () => tx.release(true));
  await tx.query("begin isolation level repeatable read; select 1");
  // A younger snapshot is trusted, because a pause may take that long to reach a process.
  await sleep(2_000);
  await assert.rejects(route.processInTransaction(tx, message("a"), mustNotRun), {
    code: "busy",
    message: /cannot see whether someone has paused/,
  });
  await tx.query("rollback; begin");
  assert.equal((await route.processInTransaction(tx, message("a"), book)).outcome, "applied");
});

test("the work gets the result of validate, and a payload that does not fit goes to quarantine", async (t) => {
  const validate = z.object({ cents: z.int() }).transform(({ cents }) => cents / 100);
  const { join, admin } = await orders(t, { validate });
  const fitting = await join({ ...message("a"), payload: '{"cents":250}' }, ({ data }) => data);
  assert.deepEqual(fitting, { outcome: "applied", result: 2.5 });
  assert.equal((await join(message("b"), mustNotRun)).outcome, "rejected");
  assert.deepEqual(
    (await admin.listQuarantine()).map(({ code, messageId }) => [code, messageId]),
    [["invalid-payload", "b"]],
  );
});

test("the route's format completes the message, and refuses another id", async (t) => {
  const tenantFrom = { path: "/seller" };
  const format = formats.json({
    producer: "shop",
    idPath: "/id",
    keyPath: "/account",
    typePath: "/type",
    tenantFrom,
  });
  const { join } = await orders(t, { format });
  const payload = JSON.stringify({ id: "a", account: "alice", type: "paid", seller: "acme" });
  const { result } = await join({ ...message("a"), payload }, ({ tenant, key, type }) => ({
    tenant,
    key,
    type,
  }));
  assert.deepEqual(result, { tenant: "acme", key: "alice", type: "paid" });
  await assert.rejects(join({ ...message("b"), payload }, mustNotRun), { code: "invalid-option" });
});

test("the route's history has the message only if the caller commits", async (t) => {
  const { route, join, pool, admin } = await orders(t, { history: "30d" });
  const undone = inTransaction(pool, async (tx) => {
    await route.processInTransaction(tx, message("undone"), book);
    throw new Error("The caller rolls back.");
  });
  await assert.rejects(undone, /rolls back/);
  for (const _ of ["first", "copy"]) await join(message("kept"));
  assert.deepEqual(
    (await admin.listHistory({ consumer: "shop" })).rows.map(({ messageId, route }) => [messageId, route]),
    [["kept", "orders"]],
  );
});

test("with many schemas, it claims the message in the schema of its tenant", async (t) => {
  const { options, closing, pool } = await shop(t, ["a", "b"]);
  const route = closing(
    defineConsumer({
      ...options,
      schema: ({ tenant }) => `tenant_${tenant}`,
      routes: { orders: { handler: books("handler") } },
    }),
  ).route("orders");
  const join = (tenant: string) =>
    inTransaction(pool, (tx) => route.processInTransaction(tx, { ...message("m"), tenant }, book));
  const outcomes: string[] = [];
  for (const tenant of ["a", "b", "a"]) outcomes.push((await join(tenant)).outcome);
  assert.deepEqual(outcomes, ["applied", "applied", "duplicate"]);
  await assert.rejects(join("missing"), { code: "schema-missing" });
  const ids = async (schema: string) => (await pool.query(`select from ${schema}.message`)).rowCount;
  assert.deepEqual(await Promise.all(["tenant_a", "tenant_b", "inbox"].map(ids)), [1, 1, 0]);
});

test("it works although the route's handler lacks its providers of NestJS", async (t) => {
  class Payments {
    credit(): void {}
  }
  const { route, join, bookings } = await orders(t, { handler: injected(Payments, "credit") });
  await assert.rejects(route.process(message("a")), { code: "invalid-option", message: /Payments\.credit/ });
  assert.equal((await join(message("a"))).outcome, "applied");
  assert.deepEqual(await bookings(), ["work: a"]);
});
