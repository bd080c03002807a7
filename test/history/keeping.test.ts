import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import test from "node:test";
import type pg from "pg";
import { createCleanup } from "../../src/inbox/maintenance/cleanup.ts";
import { createLog } from "../../src/observe/log.ts";
import {
  byType,
  defineConsumer,
  idempotent,
  offsets,
  sent,
  sql,
  versions,
  type HandlerContext,
  type MessageHandler,
} from "../../src/index.ts";
import { books, message, shop } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import { logSource, taken, upTo } from "../inbox/claim/log-support.ts";
import { resultOf } from "../support/failed-call.ts";

const rowsOf = async (pool: pg.Pool, columns = "message_id || ' ' || outcome") =>
  (
    await pool.query<{ row: unknown }>(
      `select ${columns} as row from inbox.inbox_history order by handled_at`,
    )
  ).rows.map(({ row }) => row);
const typed = (id: string, type: string) => ({ ...message(id, "k"), type });

test("a history that is not a duration, or is longer than the retention, is refused", () => {
  const define = (history: unknown, retention?: string) => () =>
    defineConsumer({
      name: "shop",
      pool: () => undefined as never,
      retention,
      routes: { orders: { history: history as string, handler() {} } },
    });
  assert.throws(define("31d"), /routes\.orders: history is "31d", but ids are only kept for 30d/);
  assert.throws(define("forever", "90d"), /retention: "forever"/);
  for (const wrong of [30, true, "0d", "a month"]) assert.throws(define(wrong), /history must be a duration/);
  define("30d")();
  define("forever", "forever")();
});

test("the history has what was applied or ignored, and no duplicate, failure or credential", async (t) => {
  const { options, closing, pool } = await shop(t);
  const handler = byType(
    {
      paid: books("paid"),
      broken: () => sql`select 1 / 0`,
      late: () => sql`update booking set entry = ''  where false`.expecting(1),
    },
    { others: "ignore" },
  );
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: { orders: { history: "7d", handlerVersion: "3", handler }, others: { handler } },
    }),
  );
  const orders = consumer.route("orders");
  const time = new Date("2030-01-02T03:04:05Z");
  const headers = { Authorization: "Bearer secret", trace: "t1" };
  const first = { ...typed("a", "paid"), tenant: "north", time, headers, payload: '{"cents": 5}' };
  for (const one of [first, typed("b", "ping"), typed("c", "broken"), typed("d", "late")])
    for (const _ of [1, 2]) await orders.process(one).catch(resultOf);
  await consumer.route("others").process(typed("e", "paid"));

  assert.deepEqual(await rowsOf(pool), ["a applied", "b ignored"]);
  const columns =
    "array[source, tenant, message_key, message_type, message_time, handler_version, headers, convert_from(payload, 'utf8')]";
  assert.deepEqual((await rowsOf(pool, columns))[0], [
    ...["orders", "north", "k", "paid", time.toISOString(), "3"],
    ...['{"Authorization":"(not kept)","trace":"t1"}', '{"cents": 5}'],
  ]);
});

test("an ignored message becomes an applied one when a later release takes it", async (t) => {
  const { options, closing, pool } = await shop(t);
  for (const ignores of [true, false, true]) {
    const routes = { orders: { history: "7d", ignore: () => ignores, handler: books("paid") } };
    await closing(defineConsumer({ ...options, routes }))
      .route("orders")
      .process(message("a"));
    assert.equal((await rowsOf(pool)).length, 1);
  }
  assert.deepEqual(await rowsOf(pool), ["a applied"]);
});

test("without ids, the history has each message once, in the order in which it was last applied", async (t) => {
  const { options, closing, pool } = await shop(t);
  const protect = versions({ entity: () => "e", version: ({ id }) => id.slice(1) });
  const consumer = closing(
    defineConsumer({
      ...options,
      routes: {
        states: { history: "7d", protect: idempotent(), handler: books("state") },
        prices: { history: "7d", protect, handler: books("price") },
      },
    }),
  );
  for (const id of ["a", "b", "a"]) await consumer.route("states").process(message(id));
  for (const id of ["v2", "v1", "v2", "v3"]) await consumer.route("prices").process(message(id));
  assert.deepEqual(await rowsOf(pool, "message_id"), ["b", "a", "v2", "v3"]);
});

test("the records of a log are kept once, as applied or ignored", async (t) => {
  const { options, closing, pool } = await shop(t);
  const handler = byType({ paid: books("paid") }, { others: "ignore" });
  const routes = { orders: { history: "7d", protect: offsets(), handler } };
  const hand = logSource();
  const run = await closing(defineConsumer({ ...options, routes }))
    .route("orders")
    .run(() => ({ ...hand.source, byOffset: true }));
  const log = await taken(hand.take("log"));
  const type = (offset: number) => (offset === 1 ? "ping" : "paid");
  for (const redelivered of [false, true])
    await hand.deliver(log, upTo(3), { type, redelivered, previous: -1 });
  await run.stop();
  assert.deepEqual(await rowsOf(pool), ["t1/0/0 applied", "t1/0/1 ignored", "t1/0/2 applied"]);
});

test("a shared transaction keeps its order, encrypted, whatever role the handler takes", async (t) => {
  const { options, closing, pool } = await shop(t);
  const key = randomBytes(32);
  const payloadKeys = { current: () => ({ id: "k1", key }), byId: () => key };
  const handler = {
    handleBatch: (_: unknown, { tx }: HandlerContext) => tx.query("set local role pg_monitor"),
  };
  const consumer = closing(
    defineConsumer({ ...options, payloadKeys, routes: { orders: { history: "7d", handler } } }),
  );
  const ids = Array.from({ length: 50 }, (_, n) => `m${n}`);
  await consumer.route("orders").processBatch(ids.map((id) => ({ ...message(id, "k"), payload: "Ann" })));
  assert.deepEqual(await rowsOf(pool, "message_id"), ids);
  const plain =
    "payload_key_id <> 'k1' or position('Ann' in payload) > 0 and length(payload) = 3 or headers not like 'sealed:%'";
  assert.deepEqual(new Set(await rowsOf(pool, plain)), new Set([false]));
});

test("the cleanup follows the latest window of each route, also after the option is removed", async (t) => {
  const { options, pool, store, admin } = await shop(t);
  const run = async (short: string | undefined, id: string) => {
    const routes = { short: { history: short, handler() {} }, long: { history: "20d", handler() {} } };
    const consumer = defineConsumer({ ...options, routes });
    for (const route of ["short", "long"] as const)
      await consumer.route(route).process(message(`${route} ${id}`));
    await consumer.close();
  };
  await run("10d", "old");
  await pool.query("update inbox.inbox_history set handled_at = handled_at - interval '5 days'");
  await run("2d", "new");
  await run(undefined, "last");
  await createCleanup({ store, log: createLog(options.logger) }).once();
  assert.deepEqual(await rowsOf(pool, "message_id"), ["long old", "short new", "long new", "long last"]);
  const { rows } = await pool.query(
    "select route from inbox.declared_route where history_deleted_to is not null",
  );
  assert.deepEqual(rows, [{ route: "short" }]);

  const setDays = (days: number) =>
    admin.setWindow({ consumer: "shop" }, days * 86_400_000, { by: "ann", why: "space" });
  await assert.rejects(setDays(19), /The route long keeps its history for 20d/);
  await setDays(20);
});

for (const table of ["inbox_history", "effect"])
  test(`a route that waits for the table ${table} leaves a connection to the other routes`, async (t) => {
    const { options, closing, pool } = await shop(t);
    const handler: MessageHandler = async ({ id }, { tx, outbox }) => {
      await tx.query("insert into booking (entry) values ($1)", [id]);
      if (table === "effect") outbox.send({ destination: "mail", id, payload: id });
    };
    const routes = { orders: { history: "7d", handler }, others: { handler: books("other") } };
    const consumer = closing(defineConsumer({ ...options, routes, destinations: { mail: () => sent() } }));
    await consumer.route("orders").process(message("first"));
    const locker = await pool.connect();
    let calls: Promise<unknown>[];
    try {
      await locker.query(`begin; lock table inbox.${table} in share mode`);
      calls = ["a", "b", "c", "d", "e", "f"].map((id) => consumer.route("orders").process(message(id)));
      const waiting =
        "select from pg_stat_activity where datname = current_database() and wait_event = 'relation'";
      await until(async () => (await pool.query(waiting)).rowCount! >= 3);
      for (const id of ["x", "y", "z"])
        assert.equal((await consumer.route("others").process(message(id))).outcome, "applied");
      assert.equal((await pool.query(waiting)).rowCount, 3);
    } finally {
      await locker.query("rollback");
      locker.release();
    }
    await Promise.all(calls);
    assert.equal((await rowsOf(pool)).length, 7);
  });
