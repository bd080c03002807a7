import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { test } from "node:test";
import pg from "pg";
import { ndjson } from "../../src/brokers/files/ndjson.ts";
import { byType, defineConsumer, formats, type Message } from "../../src/index.ts";
import { createTestKit } from "../../src/testing/test-kit.ts";
import { applied, decider, releases } from "../history/using.ts";
import { testUrl } from "../support/postgres.ts";
import { until } from "../support/wait.ts";
import { books, quietly } from "./support.ts";

const options = { producer: "shop", idPath: "/id" };
const format = formats.json({ ...options, typeFrom: "topic" });

test("the test kit supplies the topic, and the route takes its type from it", async (t) => {
  const kit = await createTestKit({ url: await testUrl() });
  t.after(kit.close);
  const seen: unknown[] = [];
  const handler = ({ type, origin }: Message) => (seen.push(type, origin?.topic), []);
  const orders = { format: formats.rabbitmq({ producer: "shop", typeFrom: "topic" }), handler };
  const shop = await kit.use(
    defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      routes: { orders },
    }),
  );
  await kit.deliver(shop.route("orders"), { id: "1", topic: "order.paid", json: {} });
  assert.deepEqual(seen, ["order.paid", "order.paid"]);
});

test("captured records that were quarantined without a type get it from their topic, in a retry and in a repair", async (t) => {
  const { open, admin, booked } = await releases(t);
  const handler = byType({ "order.paid": books("paid") }, { others: "ignore" });
  const lines = ["1", "2"].map((id) =>
    Buffer.from(`${JSON.stringify({ topic: "order.paid", headers: {}, value: JSON.stringify({ id }) })}\n`),
  );
  const untyped = open({ orders: { format: formats.json(options), handler } }).route("orders");
  await (
    await untyped.run((route) => ndjson({ ...route, from: Readable.from(lines) }))
  ).finished;
  const [one, other] = await until(
    () => admin.listQuarantine(),
    ({ length }) => length === 2,
  );
  assert.match(one!.error, /typeFrom: "topic"/);
  assert.equal((await admin.show(one!.id))!.body!.topic, "order.paid");
  await admin.decide("retry", one!.id, decider);
  await admin.repair(other!.id, { payload: JSON.stringify({ id: other!.messageId, cents: 5 }) }, decider);
  await open({ orders: { format, handler } }).start(quietly);
  assert.deepEqual((await booked(2)).sort(), ["paid: 1", "paid: 2"]);
});

test("a wrong typeFrom is refused", () => {
  assert.throws(() => formats.nats({ typeFrom: "subject" as never }), /typeFrom must be "topic"/);
  assert.throws(() => formats.nats({ typeFrom: "topic", typePath: "/type" }), /only one of/);
});

const captured = (...records: [id: string, topic: string, headers?: object][]) =>
  Readable.from(
    records.map(([id, topic, headers = {}]) =>
      Buffer.from(`${JSON.stringify({ topic, headers, value: JSON.stringify({ id }) })}\n`),
    ),
  );

const paid = byType({ "order.paid": books("paid") }, { others: "ignore" });

for (const [form, handler] of Object.entries({
  plain: paid,
  nested: byType(
    { "order.paid": books("paid") },
    { others: byType({ other: () => [] }, { others: "ignore" }) },
  ),
  wrapped: ((message, context) => paid(message, context) as unknown) as typeof paid,
}))
  test(`a ${form} byType keeps the dead letters of its types, unless they are applied`, async (t) => {
    const { open, admin, booked } = await releases(t);
    const from = captured(
      ["applied", "order.paid"],
      ["spring", "dlt", { "kafka_dlt-original-topic": ["order.paid", "retry"] }],
      ["connect", "dlt", { "__connect.errors.topic": "order.paid" }],
      ["amqp", "dlt", { "x-original-routingKey": "order.paid" }],
      ["copied header", "order.mailed", { "kafka_dlt-original-topic": "order.paid" }],
      ["not ours", "dlt", { "kafka_dlt-original-topic": "order.created" }],
    );
    const again = captured(["applied", "dlt", { "kafka_dlt-original-topic": "order.paid" }]);
    for (const lines of [from, again]) {
      const orders = open({ orders: { format, handler } }).route("orders");
      await (
        await orders.run((route) => ndjson({ ...route, from: lines }))
      ).finished;
    }
    const kept = await admin.listQuarantine();
    assert.deepEqual(kept.map(({ messageId }) => messageId).sort(), ["amqp", "connect", "spring"]);
    assert.match(kept[0]!.error, /published as "order.paid"/);
    for (const { id } of kept) await admin.decide("retry", id, decider);
    await open({
      orders: { format, handler: byType({ dlt: books("paid") }, { others: "ignore" }) },
    }).start(quietly);
    assert.deepEqual((await booked(4)).sort(), [
      "paid: amqp",
      "paid: applied",
      "paid: connect",
      "paid: spring",
    ]);
  });

test("dead letters that cannot be told from other types are ignored with a warning", async (t) => {
  const { open } = await releases(t);
  const warned: string[] = [];
  const warn = (text: string) => void warned.push(...(/"([^"]+)", which seems/.exec(text)?.slice(1) ?? []));
  const logger = { debug() {}, info() {}, error() {}, warn };
  const orders = open({ orders: { format, handler: paid } }, { logger }).route("orders");
  const from = captured(
    ["1", "orders.dlq"],
    ["2", "order.deadline"],
    ["3", "failed", { "x-original-topic": "order.paid" }],
  );
  await (
    await orders.run((route) => ndjson({ ...route, from }))
  ).finished;
  assert.deepEqual(warned.sort(), ["failed", "orders.dlq"]);
});

test("a dead letter that was ignored stays ignored in the history, and blocks no key", async (t) => {
  const { open, admin } = await releases(t);
  const handler = byType({ other: () => [] }, { others: "ignore" });
  const orders = open({ orders: { format, handler, history: "3d" } }).route("orders");
  const from = captured(["1", "dlt", { "kafka_dlt-original-topic": "order.paid" }]);
  await (
    await orders.run((route) => ndjson({ ...route, from }))
  ).finished;
  assert.equal(await admin.countQuarantine(), 0);
  assert.deepEqual(await applied(open({ orders: { format, handler: paid, history: "3d" } })), {
    stillIgnored: 1,
  });
  assert.equal(await admin.countQuarantine(), 0);
});
