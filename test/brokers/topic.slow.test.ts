import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { nats } from "../../src/nats.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import { byType, formats, quarantine, type Message, type RouteDefinition } from "../../src/index.ts";
import { quietly } from "../consumer/support.ts";
import { correction, releases, replayed } from "../history/using.ts";
import { until } from "../support/wait.ts";
import { clients, quickKafka, testTopic } from "./kafka/support.ts";
import { testStream } from "./nats/support.ts";
import { clientOf, queueAt, testQueue } from "./rabbitmq/support.ts";

const body = '{"id":"1","order":"17"}';

type Published = { topic: string; source: RouteDefinition["source"] } | undefined;

const brokers: Record<string, (t: TestContext) => Promise<Published>> = {
  async Kafka(t) {
    const at = await testTopic(t);
    const client = at && (await clients["kafkajs"]!(t, at));
    await at?.publish([{ value: body }]);
    return (
      client && {
        topic: at.topic,
        source: (route) => quickKafka({ ...route, client, topics: [at.topic], groupId: at.groupId }),
      }
    );
  },
  async RabbitMQ(t) {
    const at = await testQueue(t);
    if (at === undefined) return undefined;
    const topic = `${at.queue}.paid`;
    await at.admin.bindQueue(at.queue, "amq.topic", `${at.queue}.*`);
    at.admin.publish("amq.topic", topic, Buffer.from(body), { headers: { "inbox-origin-topic": "another" } });
    return { topic, source: (route) => rabbitmq({ ...route, client: clientOf(at.url), queue: at.queue }) };
  },
  async NATS(t) {
    const at = await testStream(t);
    if (at === undefined) return undefined;
    const { jetstream, stream, consumer } = at;
    await jetstream.publish(`${stream}.paid`, body);
    return { topic: `${stream}.paid`, source: (route) => nats({ ...route, jetstream, stream, consumer }) };
  },
};

for (const [name, publish] of Object.entries(brokers))
  test(`a message of ${name} has its topic at first, in a retry, from quarantine and from the history`, async (t) => {
    const published = await publish(t);
    if (published === undefined) return;
    const { open, admin, retryAll } = await releases(t);
    const seen: Message[] = [];
    function handler(message: Message) {
      if (seen.push(message) === 1) throw new Error("not yet");
      return seen.length === 2 ? quarantine("ask first") : [];
    }
    const { source, topic } = published;
    const format = formats.json({ producer: "shop", idPath: "/id", keyPath: "/order", typeFrom: "topic" });
    const consumer = open({ orders: { source, format, handler, history: "7d" } }, { retry: { delayMs: 1 } });
    const service = await consumer.start(quietly);
    await until(async () => (await admin.countQuarantine()) === 1);
    await retryAll();
    await until(async () => seen.length === 3);
    await service.stop();
    const later = open({ orders: { format, handler, history: "7d" } });
    seen.push(...(await replayed(later, { policy: correction })).messages);
    assert.deepEqual(
      seen.map(({ origin, type, key }) => [origin?.topic, type, key]),
      Array(4).fill([topic, topic, "17"]),
    );
  });

test("ignoring a message whose type is the name of its queue is logged", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const { open } = await releases(t);
  const warnings: string[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
  await at.publish(body);
  const orders: RouteDefinition<unknown, unknown, Record<string, unknown>> = {
    source: (route) => rabbitmq({ ...route, client: clientOf(at.url), queue: at.queue }),
    format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/order", typeFrom: "topic" }),
    handler: byType({ "order.paid": () => [] }, { others: "ignore" }),
  };
  await open({ orders }, { logger }).start(quietly);
  await until(() => warnings.some((text) => text.includes("lost their type")));
  assert.ok(warnings.some((text) => text.includes(`ignores the type "${at.queue}"`)));
});

test("ignoring a message from a dead-letter queue is logged, unless a header says that it has kept its routing key", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const dead = await queueAt(t, at, {}, `${at.queue}.dlq`);
  const { open } = await releases(t);
  const warnings: string[] = [];
  const logger = { debug() {}, info() {}, error() {}, warn: (text: string) => void warnings.push(text) };
  const [kept, lost] = [`${at.queue}.created`, `${at.queue}.failed`];
  await dead.admin.bindQueue(dead.queue, "amq.topic", `${at.queue}.*`);
  const headers = { "x-original-routingKey": kept };
  dead.admin.publish("amq.topic", kept, Buffer.from('{"id":"1","order":"17"}'), { headers });
  dead.admin.publish("amq.topic", lost, Buffer.from('{"id":"2","order":"17"}'));
  const orders: RouteDefinition<unknown, unknown, Record<string, unknown>> = {
    source: (route) => rabbitmq({ ...route, client: clientOf(dead.url), queue: dead.queue }),
    format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/order", typeFrom: "topic" }),
    handler: byType({ "order.paid": () => [] }, { others: "ignore" }),
  };
  await open({ orders }, { logger }).start(quietly);
  await until(() => warnings.some((text) => text.includes("lost their type")));
  assert.deepEqual(
    warnings.flatMap((text) => /ignores the type "([^"]+)"/.exec(text)?.[1] ?? []),
    [lost],
  );
});

for (const [typing, expected] of [
  [{ typeFrom: "topic" }, { handled: [], kept: ["order.paid"] }],
  [{ typeHeader: "x-first-death-routing-key" }, { handled: ["order.paid"], kept: [] }],
  [{ typeHeader: "x-last-death-routing-key" }, { handled: ["order.paid"], kept: [] }],
] as const)
  test(`with a type from ${Object.values(typing).join()}, RabbitMQ's dead letter under a new routing key is not lost`, async (t) => {
    const at = await testQueue(t);
    if (at === undefined) return;
    const dead = await queueAt(t, at, {}, `${at.queue}.dlq`);
    const expiring = {
      "x-message-ttl": 0,
      "x-dead-letter-exchange": "",
      "x-dead-letter-routing-key": dead.queue,
    };
    const live = (await testQueue(t, expiring))!;
    await live.admin.assertExchange(live.queue, "fanout", { autoDelete: true });
    await live.admin.bindQueue(live.queue, live.queue, "");
    for (const id of ["order.created", "order.paid"])
      live.admin.publish(live.queue, id, Buffer.from(JSON.stringify({ id, order: "17" })));
    const { open, admin } = await releases(t);
    const handled: string[] = [];
    const orders: RouteDefinition<unknown, unknown, Record<string, unknown>> = {
      source: (route) => rabbitmq({ ...route, client: clientOf(dead.url), queue: dead.queue }),
      format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/order", ...typing }),
      handler: byType({ "order.paid": ({ id }) => (handled.push(id), []) }, { others: "ignore" }),
    };
    await open({ orders }).start(quietly);
    await until(async () => handled.length + (await admin.countQuarantine()) > 0);
    const kept = (await admin.listQuarantine()).map(({ messageId }) => messageId);
    assert.deepEqual({ handled, kept }, expected);
  });
