import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { connect } from "amqplib";
import {
  formats,
  quarantine,
  retryIn,
  type Message,
  type MessageHandler,
  type RouteDefinition,
} from "../../src/index.ts";
import { pubsub } from "../../src/pubsub.ts";
import { rabbitmq, type RabbitmqOptions } from "../../src/rabbitmq.ts";
import { sqs } from "../../src/sqs.ts";
import { books, quietly } from "../consumer/support.ts";
import { releases } from "../history/using.ts";
import { until } from "../support/wait.ts";
import { clients, identity, quickKafka, testTopic } from "./kafka/support.ts";
import { byAttribute, payment, testTopic as pubsubTopic } from "./pubsub/support.ts";
import { clientOf, testQueue } from "./rabbitmq/support.ts";
import { reaching, testQueue as sqsQueue } from "./sqs/support.ts";

type MakeSource = NonNullable<RouteDefinition["source"]>;

const handler = books("shop");
const byId = { producer: "shop", idPath: "/id" };
const format = formats.json(byId);
const ids = Array.from({ length: 30 }, (_, n) => `p${n}`);

async function subscription(t: TestContext, ordered: boolean) {
  const at = await pubsubTopic(t, { enableMessageOrdering: ordered });
  const source: MakeSource = (route) =>
    pubsub({ ...route, client: at!.client, subscription: at!.subscription });
  return at && { ...at, source };
}

test("the groups of a FIFO queue are keys", async (t) => {
  const at = await sqsQueue(t, { fifo: true });
  if (at === undefined) return;
  const { open } = await releases(t);
  const source: MakeSource = (route) => sqs({ ...route, ...reaching(at) });
  const service = await open({ orders: { source, format, handler } }).start(quietly);
  assert.equal((await service.health()).runs["orders"]?.status, "ok");
});

/** Reads the number of bookings, and books the next number. Two that overlap book the same. */
const counts: MessageHandler = async (_, { tx }) => {
  const { rows } = await tx.query<{ n: number }>("select count(*)::int as n, pg_sleep(0.01) from booking");
  await tx.query("insert into booking (entry) values ($1)", [rows[0]!.n]);
};

test("messages of a RabbitMQ queue without a key run one at a time, in two replicas", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const { open, booked } = await releases(t);
  const source: MakeSource = (route) => rabbitmq({ ...route, client: clientOf(at.url), queue: at.queue });
  await Promise.all([1, 2].map(() => open({ orders: { source, format, handler: counts } }).start(quietly)));
  for (const id of ids) await at.publish(JSON.stringify({ id }));
  assert.equal(new Set(await booked(ids.length)).size, ids.length);
});

test("messages without an ordering key run one at a time on an ordered subscription", async (t) => {
  const at = await subscription(t, true);
  if (at === undefined) return;
  const { open, booked } = await releases(t);
  await at.publish(ids.map((id) => payment(id)));
  await open({ orders: { source: at.source, format: byAttribute, handler: counts } }).start(quietly);
  assert.equal(new Set(await booked(ids.length)).size, ids.length);
});

/** A topic with two partitions. Partition 0 has a record without a key for each of `ids`. */
async function keylessTopic(t: TestContext) {
  const at = await testTopic(t, { numPartitions: 2 });
  const client = at && (await clients["kafkajs"]!(t, at));
  if (at === undefined || client === undefined) return undefined;
  await at.publish(ids.map((id) => ({ id })));
  const source: MakeSource = (route) =>
    quickKafka({ ...route, client, topics: [at.topic], groupId: at.groupId });
  return { at, route: { source, format: identity }, ...(await releases(t)) };
}

for (const mode of ["inline", "store-first"] as const)
  test(`records without a key keep their partition's order through retries, and pass one that cannot run (${mode})`, async (t) => {
    const topic = await keylessTopic(t);
    if (topic === undefined) return;
    const seen: Message[] = [];
    const hinders: MessageHandler = async (message, context) => {
      seen.push(message);
      const isFirst = seen.filter(({ id }) => id === message.id).length === 1;
      if (message.id === "p9" || (isFirst && ["p3", "p20"].includes(message.id))) throw new Error("not now");
      if (message.id === "p6") return quarantine("ask first");
      if (message.id === "p20" && !(await topic.bookings()).includes("shop: p29")) return retryIn(50);
      return handler(message, context);
    };
    const retry = { delayMs: 20, maxDelayMs: 50, maxAttempts: 3 };
    await topic.open({ orders: { ...topic.route, mode, handler: hinders } }, { retry }).start(quietly);
    const inOrder = [...ids.filter((id) => !["p6", "p9", "p20"].includes(id)), "p20"];
    assert.deepEqual(
      await topic.booked(inOrder.length),
      inOrder.map((id) => `shop: ${id}`),
    );
    assert.deepEqual((await topic.admin.listQuarantine()).map(({ messageId }) => messageId).sort(), [
      "p6",
      "p9",
    ]);
    assert.deepEqual([...new Set(seen.map(({ key }) => key))], [undefined]);
    assert.match(topic.logged.join(), /keyless: "parallel"/);
  });

for (const [keyless, passing] of [
  [undefined, 2],
  ["parallel", ids.length + 1],
] as const)
  test(`a slow record without a key holds up ${keyless ? "nothing if order is free" : "only those without a key in its partition"}`, async (t) => {
    const topic = await keylessTopic(t);
    if (topic === undefined) return;
    await topic.at.publish([
      { id: "keyed", key: "a" },
      { id: "beside", partition: 1 },
    ]);
    const gate = Promise.withResolvers<void>();
    const slow: MessageHandler = async (message, context) => {
      if (message.id === "p0") await gate.promise;
      return handler(message, context);
    };
    await topic.open({ orders: { ...topic.route, keyless, handler: slow } }).start(quietly);
    const passed = await topic.booked(passing).finally(gate.resolve);
    assert.deepEqual(
      passed.toSorted(),
      ["beside", "keyed", ...(keyless ? ids.slice(1) : [])].map((id) => `shop: ${id}`).sort(),
    );
    await topic.booked(ids.length + 2);
  });

test("RabbitMQ 4 is refused before it delivers anything, unless the queue is known to keep its messages", async (t) => {
  const at = await testQueue(t, { "x-queue-type": "quorum" });
  if (at === undefined) return;
  const { open, booked } = await releases(t);
  let connections = 0;
  // Debian has only RabbitMQ 3, so the connection names another version.
  async function client() {
    const made = await connect(at!.url);
    made.connection.serverProperties.version = "4.1.0";
    connections++;
    return made.on("close", () => connections--);
  }
  const start = (options: Partial<RabbitmqOptions>) => {
    const source: MakeSource = (route) =>
      rabbitmq({ ...route, client, queue: at.queue, key: "routing-key", ...options });
    return open({ orders: { source, format, handler } }).start(quietly);
  };
  await at.publish('{"id":"first"}');
  for (const queueFacts of [
    undefined,
    { singleActiveConsumer: true },
    { type: "quorum" },
    { type: "classic" },
  ] as const)
    await assert.rejects(start({ queueFacts }), {
      code: "invalid-option",
      message: /after 20 deliveries.*allowDrops: true/,
    });
  assert.equal(await at.ready(), 1);
  const stated: readonly Partial<RabbitmqOptions>[] = [
    { queueFacts: { type: "quorum", deliveryLimit: "unlimited" } },
    { queueFacts: { type: "quorum", deadLetterExchange: "dead" } },
    { allowDrops: true },
  ];
  for (const [n, options] of stated.entries()) {
    const service = await start(options);
    await at.publish(JSON.stringify({ id: ids[n] }));
    await booked(n + 2);
    await service.stop();
  }
  await until(() => connections === 0);
});
