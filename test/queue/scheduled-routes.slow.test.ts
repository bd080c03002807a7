import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { defineConsumer, type RouteContext } from "../../src/index.ts";
import { message, shop } from "../consumer/support.ts";
import { testOutbox } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";

test("a scheduled call applies all old messages of a key that two routes share", async (t) => {
  const { pool, schema, commit } = await testOutbox(t);
  let applied = 0;
  const route = { handler: () => sleep(5).then(() => void applied++) };
  const consumer = defineConsumer({
    name: "shop",
    pool,
    schema,
    logger: keepLog().logger,
    routes: { orders: route, refunds: route },
  });
  for (let round = 1; round <= 12; round++) {
    await commit(async (tx) => {
      for (let n = 0; n < 60; n++) {
        const message = { producer: "shop", id: `${round}-${n}`, key: `k${round}`, json: {} };
        await consumer.route(n < 59 ? "orders" : "refunds").acceptInTransaction(tx, message);
      }
    });
    await pool.query("update waiting set stored_at = now() - interval '1 minute'");
    await consumer.runDue({ timeLimitMs: 120_000 });
    assert.equal(applied, 60 * round);
  }
});

test("in a scheduled call, a route that is done does not take each time that another route ends a message", async (t) => {
  const { url, options, closing } = await shop(t);
  let [orders, idleTakes] = [0, 0];
  class Client extends pg.Client {
    override query(...given: unknown[]): never {
      const sent =
        JSON.stringify(given[0], (_, value: unknown) => (value === this ? undefined : value)) ?? "";
      if (orders > 30 && orders < 90 && /take_spread.*"\{\\"refunds\\"\}"/.test(sent)) idleTakes++;
      return (super.query as (...all: unknown[]) => never)(...given);
    }
  }
  const routes = {
    orders: { handler: () => sleep(20).then(() => void orders++), lanes: 1 },
    refunds: { handler: async () => void (await until(() => orders > 0)) },
  };
  const pool = () => new pg.Pool({ connectionString: url, Client });
  const consumer = closing(defineConsumer({ ...options, pool, routes }));
  for (let n = 0; n < 100; n++) await consumer.route("orders").accept(message(`order-${n}`, `k${n}`));
  await consumer.route("refunds").accept(message("refund"));
  await consumer.runDue({ timeLimitMs: 120_000 });
  assert.equal(orders, 100);
  assert.equal(idleTakes, 0);
});

test("a scheduled call goes on if a key's last message in hand ends during a take that passes over that key", async (t) => {
  const { pool, schema } = await testOutbox(t);
  const count = async (from: string) => (await pool.query(`select from ${from}`)).rowCount;
  const locker = await pool.connect();
  onTestEnd(t, () => locker.release(true));
  let [applied, heldTakes] = [0, 0];
  const handler = async (_: unknown, { afterCommit }: RouteContext): Promise<void> => {
    applied++;
    const isLastInHand = (await count("waiting w join slot s on w.position = any (s.in_hand)")) === 1;
    if (!isLastInHand || heldTakes > 0) return;
    // Each take reads this table, and a handler's commit does not.
    await locker.query("begin; lock table cancellation");
    await until(
      async () => (await count("pg_locks where relation = 'cancellation'::regclass and not granted")) === 1,
    );
    heldTakes++;
    afterCommit(() => void sleep(100).then(() => locker.query("commit")));
  };
  const routes = { orders: { handler } };
  const consumer = defineConsumer({ name: "shop", pool, schema, logger: keepLog().logger, routes });
  for (let n = 0; n < 100; n++) await consumer.route("orders").accept(message(`m${n}`, "k"));
  await consumer.runDue({ timeLimitMs: 120_000 });
  assert.deepEqual({ applied, heldTakes }, { applied: 100, heldTakes: 1 });
});

/** A service of `orders` alone has a backlog of one key, and an old refund waits in the same slot. */
async function besideBacklog(t: TestContext) {
  const { pool, schema } = await testOutbox(t);
  const applied = { orders: 0, refunds: 0 };
  const routes = {
    orders: { handler: () => sleep(20).then(() => void applied.orders++) },
    refunds: { handler: () => void applied.refunds++ },
  };
  const options = { name: "shop", pool, schema, logger: keepLog().logger };
  const all = defineConsumer({ ...options, routes });
  const ofTenant = (tenant: string, id: string) => ({ producer: "shop", id, tenant, key: "k", json: {} });
  for (let n = 0; n < 1_500; n++) await all.route("orders").accept(ofTenant("a", `order-${n}`));
  async function addRefund(): Promise<void> {
    await until(() => applied.orders > 0);
    await all.route("refunds").accept(ofTenant("b", "refund"));
  }
  return {
    applied,
    addRefund,
    orders: defineConsumer({ ...options, routes: { orders: routes.orders } }),
    refunds: defineConsumer({ ...options, routes: { refunds: routes.refunds } }),
  };
}

test("a scheduled call gets its slot from a service that lacks its route, and has a backlog there", async (t) => {
  const { applied, addRefund, orders, refunds } = await besideBacklog(t);
  const service = await orders.start();
  onTestEnd(t, () => service.stop());
  await addRefund();
  await refunds.runDue({ timeLimitMs: 120_000 });
  assert.equal(applied.refunds, 1);
  assert.ok(applied.orders < 1_500);
});

test("a scheduled call does not wait for a service that runs its route too", async (t) => {
  const { pool, schema } = await testOutbox(t);
  const running = Promise.withResolvers<void>();
  const mayEnd = Promise.withResolvers<void>();
  const routes = { orders: { handler: () => (running.resolve(), mayEnd.promise) } };
  const define = () => defineConsumer({ name: "shop", pool, schema, logger: keepLog().logger, routes });
  await define().route("orders").accept(message("m1", "k"));
  await pool.query("update waiting set stored_at = now() - interval '1 minute'");
  const service = await define().start();
  onTestEnd(t, () => (mayEnd.resolve(), service.stop()));
  await running.promise;
  assert.equal((await define().runDue({ timeLimitMs: 120_000 })).nextDueInMs, 0);
  assert.equal((await pool.query("select from slot where wanted_for = '{orders}'")).rowCount, 1);
});
