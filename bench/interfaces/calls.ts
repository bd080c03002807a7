// The calls of a program: the start, each way in, and the outbox.
import { randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type pg from "pg";
import { createMessage, ndjson, type Source } from "transactional-inbox";
import { eventOf, signatureOf } from "../sides/stripe-event.ts";
import { orderOf, type Order } from "./order.ts";
import type { Interface, Side } from "./side.ts";

const count = 100;

interface OrderMessage {
  readonly producer: string;
  readonly id: string;
  readonly json: Order;
}

const newOrders = (): OrderMessage[] =>
  Array.from({ length: count }, () => randomUUID()).map((id) => ({ producer: "web", id, json: orderOf(id) }));

/** Measures one call for many new orders. `prepare` is not measured. The figures are for each order. */
const forAll = (
  name: string,
  call: (side: Side, orders: readonly OrderMessage[]) => Promise<unknown>,
  prepare?: typeof call,
): Interface => ({
  name,
  async run(side) {
    const orders = newOrders();
    await prepare?.(side, orders);
    return side.measure(() => call(side, orders).then(() => ({ items: count })));
  },
});

/** Measures a call for each order, one after another. */
const forEach = (
  name: string,
  call: (side: Side, order: OrderMessage) => Promise<unknown>,
  prepare?: Parameters<typeof forAll>[2],
): Interface =>
  forAll(
    name,
    async (side, orders) => {
      for (const order of orders) await call(side, order);
    },
    prepare,
  );

async function inTransaction({ pool }: Side, work: (tx: pg.PoolClient) => Promise<unknown>): Promise<void> {
  const tx = await pool.connect();
  await tx.query("begin");
  await work(tx).catch((error: unknown) => {
    tx.release(true);
    throw error;
  });
  await tx.query("commit").finally(() => tx.release());
}

async function postWebhook({ shop }: Side, { id }: OrderMessage): Promise<void> {
  const body = eventOf({ id, account: 1, cents: 1 });
  const time = String(Math.floor(Date.now() / 1_000));
  const headers = {
    "content-type": "application/json",
    "stripe-signature": `t=${time},v1=${signatureOf(time, body).toString("hex")}`,
  };
  const response = await shop
    .route("payments")
    .fetch(new Request("http://127.0.0.1/", { method: "POST", body, headers }));
  if (!response.ok) throw new Error(`A webhook got ${response.status}: ${await response.text()}`);
}

/** Delivers the orders from memory, and resolves when all are acknowledged. */
async function readSource({ shop }: Side, orders: readonly OrderMessage[]): Promise<void> {
  const settled = Promise.withResolvers<void>();
  let left = orders.length;
  const source: Source = {
    name: "memory",
    async start(intake) {
      const deliveries = orders.map(({ id, json }) => ({
        received: createMessage({
          producer: "partner",
          id,
          tenant: json.tenant,
          key: json.cart,
          payload: JSON.stringify(json),
        }),
        redelivered: false,
      }));
      intake.deliver(deliveries).catch(settled.reject);
    },
    async settle(all) {
      if (all.some(([, { kind }]) => kind !== "ack")) settled.reject(new Error("A message was given back."));
      if ((left -= all.length) === 0) settled.resolve();
    },
    async stop() {},
    async close() {},
  };
  const run = await shop
    .route("imports")
    .run(({ identity, tenant }) => ({ ...source, format: identity, tenant }));
  await Promise.race([settled.promise, run.finished]).finally(() => run.stop());
}

const fileOf = ({ project }: Side, orders: readonly OrderMessage[]): string =>
  join(project, `${orders[0]!.id}.ndjson`);

const emailOf = ({ id, json }: OrderMessage) => ({ destination: "email" as const, id, key: json.cart, json });
const sendAll = (side: Side, orders: readonly OrderMessage[]): Promise<void> =>
  inTransaction(side, (tx) => side.shop.outbox.sendAll(tx, orders.map(emailOf)));

/** The service begins with the backlog at once, so the figures may include its first statements. */
export const start: Interface = {
  name: "consumer.start",
  async run(side) {
    await using consumer = side.shop.with({ url: side.url });
    return await side.measure(
      async () => void (await consumer.start({ port: 0, host: "127.0.0.1", signals: false })),
    );
  },
};

export const calls: readonly Interface[] = [
  forEach("a webhook", postWebhook),
  forEach("route.process", ({ shop }, order) => shop.route("orders").process(order)),
  forAll("route.processBatch", ({ shop }, orders) => shop.route("orders").processBatch(orders)),
  forEach("route.accept", ({ shop }, order) => shop.route("orders").accept(order)),
  forEach("route.processInTransaction", (side, order) =>
    inTransaction(side, (tx) => side.shop.route("orders").processInTransaction(tx, order, () => undefined)),
  ),
  forEach("route.acceptInTransaction", (side, order) =>
    inTransaction(side, (tx) => side.shop.route("orders").acceptInTransaction(tx, order)),
  ),
  forAll("route.run with a source", readSource),
  forAll(
    "route.run with a file",
    async (side, orders) =>
      (await side.shop.route("imports").run((route) => ndjson({ ...route, from: fileOf(side, orders) })))
        .finished,
    async (side, orders) =>
      writeFileSync(fileOf(side, orders), orders.map(({ json }) => `${JSON.stringify(json)}\n`).join("")),
  ),
  forEach("outbox.send", (side, order) =>
    inTransaction(side, (tx) => side.shop.outbox.send(tx, emailOf(order))),
  ),
  forAll("outbox.sendAll", sendAll),
  forEach(
    "outbox.cancel",
    (side, { id }) => inTransaction(side, (tx) => side.shop.outbox.cancel(tx, { destination: "email", id })),
    sendAll,
  ),
  forEach(
    "outbox.replace",
    (side, order) =>
      inTransaction(side, (tx) => side.shop.outbox.replace(tx, { ...emailOf(order), json: {} })),
    sendAll,
  ),
];

/** It does as much of the backlog as it can in its time. */
export const runDue: Interface = {
  name: "consumer.runDue, for each message or effect",
  once: true,
  run: (side) =>
    side.measure(async () => {
      const { messages, effects } = await side.shop.runDue({ timeLimitMs: 10_000 });
      return { items: messages.applied + effects.sent };
    }),
};
