// The application holds the whole pool, and webhooks go on arriving.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import pg from "pg";
import { defineConsumer } from "../../src/index.ts";
import { stripe } from "../../src/senders.ts";
import { books, message, quietly, shop } from "../consumer/support.ts";
import { cases, signed } from "../senders/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { faultProxy } from "../support/fault-proxy.ts";
import { gate, until } from "../support/wait.ts";

async function counted(t: TestContext, storeAfterMs: number, connectTimeoutMs?: number, more = {}) {
  const place = await shop(t);
  const url = new URL(place.url);
  const proxy = await faultProxy(t, { host: url.hostname, port: Number(url.port) });
  url.host = `${proxy.host}:${proxy.port}`;
  const pool = new pg.Pool({ connectionString: url.href, max: 2 }).on("error", () => {});
  onTestEnd(t, () => pool.end());
  // The pool's hooks also run for the connections beside it.
  const seen = { opened: 0 };
  pool.on("connect", () => seen.opened++);
  const webhook = stripe({ secret: cases.stripe.secret, storeAfterMs, ...more });
  const consumer = place.closing(
    defineConsumer({
      ...place.options,
      pool,
      connectTimeoutMs,
      routes: { pay: { webhook, handler: books("pay") }, own: { handler: books("own") } },
    }),
  );
  const send = async (n: number) =>
    (await consumer.route("pay").fetch(signed(cases.stripe, { json: { id: `evt_${n}` } }))).status;
  await send(0);
  async function fillPool() {
    const clients = [await pool.connect(), await pool.connect()];
    const free = () => clients.splice(0).forEach((client) => client.release(true));
    onTestEnd(t, free);
    return free;
  }
  return { ...place, proxy, seen, consumer, send, fillPool, ownPool: pool };
}

test("a burst of repeats opens no connection beside the pool", async (t) => {
  const { seen, send } = await counted(t, 600_000, 180_000);
  const burst = () => Promise.all(Array.from({ length: 200 }, (_, n) => send(n)));
  await burst();
  const before = seen.opened;
  assert.deepEqual([new Set(await burst()), seen.opened], [new Set([204]), before]);
});

test("messages that are stored together share one spare connection, which ends with the consumer", async (t) => {
  const { seen, consumer, proxy, fillPool } = await counted(t, 600_000);
  const free = await fillPool();
  const before = seen.opened;
  const all = Array.from({ length: 30 }, (_, n) => consumer.route("own").accept(message(`m${n}`)));
  assert.deepEqual(new Set((await Promise.all(all)).map(({ outcome }) => outcome)), new Set(["stored"]));
  assert.equal(seen.opened, before + 1);
  free();
  await consumer.close();
  await until(
    () => proxy.connections,
    (open) => open <= 2,
  );
});

test("webhooks are answered if the database goes silent while the spare connection stores one", async (t) => {
  const { consumer, proxy, send, fillPool, booked } = await counted(t, 200);
  await consumer.start(quietly);
  const free = await fillPool();
  proxy.goSilentAfter("accept_from");
  const statuses = await Promise.all([1, 2, 3, 4, 5, 6].map(send));
  assert.deepEqual(
    statuses.filter((status) => status < 500 && status > 299),
    [],
  );
  free();
  for (const n of [1, 2, 3, 4, 5, 6]) assert.ok((await send(n)) < 300);
  assert.equal((await booked(7)).length, 7);
});

test("a webhook is answered after one try to store it, and the second try still keeps it", async (t) => {
  const { consumer, send, pool, ownPool } = await counted(t, 200, 4_000);
  await consumer.start(quietly);
  const connect = ownPool.connect.bind(ownPool);
  let answerAgain = () => {};
  const silence = new Promise<void>((resolve) => (answerAgain = resolve));
  ownPool.connect = () => silence.then(() => connect());
  const status = await send(1);
  answerAgain();
  await consumer.close();
  const { rows } = await pool.query("select message_id from inbox.waiting");
  assert.deepEqual([status, rows], [503, [{ message_id: "evt_1" }]]);
});

/** What a pool with `connectionTimeoutMillis` does. */
const timeOut = () => Promise.reject(new Error("timeout exceeded when trying to connect"));

for (const limit of ["the inbox", "the pool"])
  test(`webhooks that get no connection within the limit of ${limit} are stored afterwards, in order`, async (t) => {
    const { consumer, send, pool, ownPool, logged } = await counted(t, 600_000, 2_000, { keepFailed: true });
    const connect = ownPool.connect.bind(ownPool);
    const silence = gate();
    ownPool.connect = limit === "the pool" ? timeOut : () => silence.opened.then(() => connect());
    const statuses = [await send(1), await send(2), await send(3)];
    ownPool.connect = connect;
    silence.open();
    await consumer.close();
    const { rows } = await pool.query("select message_id from inbox.waiting order by position");
    assert.deepEqual(statuses, [503, 503, 503]);
    assert.deepEqual(
      rows,
      [1, 2, 3].map((n) => ({ message_id: `evt_${n}` })),
    );
    assert.match(logged.join("\n"), /"evt_1" could not be stored: .* tries again[^]*"evt_1" is stored now/);
  });

test("a webhook that meets a locked table, and then gets no connection, is still stored", async (t) => {
  const { consumer, send, pool, ownPool } = await counted(t, 600_000);
  const other = await pool.connect();
  onTestEnd(t, () => other.release(true));
  await other.query("begin; lock table inbox.message in exclusive mode");
  const status = await send(1);
  const connect = ownPool.connect.bind(ownPool);
  const full = t.mock.fn(timeOut);
  ownPool.connect = full;
  await until(() => full.mock.callCount() >= 5);
  ownPool.connect = connect;
  await other.query("rollback");
  await consumer.close();
  const { rows } = await pool.query("select message_id from inbox.waiting");
  assert.deepEqual([status, rows], [503, [{ message_id: "evt_1" }]]);
});
