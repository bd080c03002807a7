import assert from "node:assert/strict";
import test from "node:test";
import { quarantine, sent, type MessageHandler } from "../../src/index.ts";
import { books } from "../consumer/support.ts";
import { ann, email, leftIn, manySchemas } from "./erase-support.ts";
import { correction, order, releases, replayed } from "./using.ts";
import { TestRoute } from "../support/route.ts";

test("after a correction, a route's name still means the original's, and an erase reaches the correction's quarantine", async (t) => {
  const { open, admin, pool } = await releases(t);
  const consumer = open({ orders: { history: "7d", handler: books("order") } });
  await consumer.route("orders").process(order("a", { payload: JSON.stringify({ email }) }));
  await replayed(consumer, { policy: correction, handler: () => quarantine("unclear") });
  assert.deepEqual(await leftIn(pool, email), ["inbox.inbox_history", "inbox.waiting"]);

  await admin.pause({ route: "orders" }, ann);
  assert.deepEqual(
    (await admin.pausedParts()).map(({ consumer }) => consumer),
    ["shop"],
  );

  await admin.eraseMatching("shop", { text: email }, ann, { atMost: 2 });
  assert.deepEqual(await leftIn(pool, email), ["inbox.inbox_history", "inbox.waiting"]);
  const { isComplete } = await admin.eraseMatching("shop", { text: email }, ann, {
    atMost: 2,
    discard: true,
  });
  assert.equal(isComplete, true);
  assert.deepEqual(await leftIn(pool, email), []);
});

test("an erase by key waits for the effects of a correction, and then erases them", async (t) => {
  const { open, admin, pool } = await releases(t);
  const destinations = { mail: { deliver: () => sent(email) } };
  const consumer = open({ orders: { history: "7d", handler: books("order") } }, { destinations });
  await consumer.route("orders").process(order("a"));
  const handler: MessageHandler = (_, { outbox }) =>
    void outbox.send({ destination: "mail", json: { email } });
  await replayed(consumer, { policy: { ...correction, effects: "send" }, handler });
  const erase = () => admin.eraseMatching("shop", { key: "k" }, ann, { atMost: 1 });

  assert.deepEqual(
    (await erase()).left.map(({ reason }) => reason),
    ["effects-unsent", "unsent"],
  );
  await consumer.runDue({ timeLimitMs: 30_000 });
  assert.deepEqual(await leftIn(pool, email), ["inbox.attempt"]);
  assert.equal((await erase()).isComplete, true);
  assert.deepEqual(await leftIn(pool, email), []);
});

test("an erase reaches a consumer's former name, and only names a consumer that was rebuilt from it", async (t) => {
  const { open, admin, pool } = await releases(t);
  const routes = { orders: { history: "7d", handler: books("order") } };
  const before = open(routes);
  await before.route("orders").process(order("a", { payload: JSON.stringify({ email }) }));
  await replayed(before);
  await open(routes, { name: "view" }).route("orders").accept(order("own"));
  const renamed = open(routes, { name: "billing", formerConsumer: "shop", outbox: { producer: "shop" } });
  await renamed.route("orders").process(order("b"));

  for (const [name, count] of [
    ["billing", 2],
    ["shop", 0],
  ] as const) {
    const { matched, unsearched } = await admin.eraseMatching(name, { key: "k" }, ann, {
      atMost: 9,
      discard: true,
    });
    assert.equal(matched, count);
    assert.ok(unsearched.consumers.includes("view"));
  }
  assert.deepEqual(await leftIn(pool, email), []);
  assert.deepEqual((await pool.query("select message_id, state from inbox.waiting")).rows, [
    { message_id: "own", state: "ready" },
  ]);
});

test("an erase by key finds an effect whose transaction has also stored the id under the former name", async (t) => {
  const { open, admin, store } = await releases(t);
  const old = new TestRoute({ store, consumer: "shop" });
  const handler: MessageHandler = async (message, { tx, outbox }) => {
    await old.processInTransaction(tx, message, () => undefined);
    outbox.send({ destination: "mail", id: "receipt", json: { email } });
  };
  const renamed = {
    name: "billing",
    formerConsumer: "shop",
    outbox: { producer: "shop" },
    destinations: { mail: () => sent() },
  };
  await open({ orders: { history: "7d", handler } }, renamed)
    .route("orders")
    .process(order("a"));
  const { left } = await admin.eraseMatching("billing", { key: "k" }, ann, { atMost: 1 });
  assert.deepEqual(
    left.map(({ id }) => id),
    ["a", "receipt"],
  );
});

test("with many schemas, an erase does not take a projection for the messages of a schema", async (t) => {
  const { open, admin, store } = await releases(t, ["a"]);
  const consumer = open({ orders: { handler: books("order") } }, manySchemas);
  await consumer.route("orders").process(order("first", { tenant: "a" }));
  for (const name of ["shop@2", "shop@tenant_b"])
    await new TestRoute({ store, consumer: name }).accept(order("a"));
  const { matched, unsearched } = await admin.eraseMatching("shop", { key: "k" }, ann, { dryRun: true });
  assert.deepEqual([matched, unsearched.consumers], [1, ["shop@2"]]);
});

test("an erase leaves another customer's message that has the same id under another name of the consumer", async (t) => {
  const { open, admin, pool } = await releases(t);
  const routes = { orders: { history: "7d", handler: books("order") } };
  await open(routes)
    .route("orders")
    .process(order("a", { payload: JSON.stringify({ email }) }));
  const renamed = open(routes, { name: "billing", formerConsumer: "shop", outbox: { producer: "shop" } });
  await renamed.route("orders").accept(order("a", { payload: '"bob@example.com"' }));
  await admin.eraseMatching("billing", { text: email }, ann, { atMost: 1, discard: true });
  assert.deepEqual(await leftIn(pool, email), []);
  assert.deepEqual(await leftIn(pool, "bob@example.com"), ["inbox.waiting"]);
});
