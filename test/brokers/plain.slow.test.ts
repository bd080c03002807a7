import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { ReceiveMessageCommand } from "@aws-sdk/client-sqs";
import type { Message } from "@google-cloud/pubsub";
import { jetstreamManager } from "@nats-io/jetstream";
import { headers as natsHeaders } from "@nats-io/transport-node";
import { Kafka, logLevel, type KafkaMessage } from "kafkajs";
import { tracedDestination } from "../../src/opentelemetry.ts";
import {
  kafkaDestination,
  natsDestination,
  pubsubDestination,
  rabbitmqDestination,
  sqsDestination,
  type Destination,
} from "../../src/relay.ts";
import { kindOf, sent } from "../../src/relay/answer.ts";
import { effectOf, type Effect } from "../../src/relay/effect.ts";
import { testOutbox } from "../outbox/support.ts";
import { startRelay, taken, until } from "../relay/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { producers } from "./kafka/producers.ts";
import { testTopic as kafkaTopic } from "./kafka/support.ts";
import { testStream } from "./nats/support.ts";
import { testTopic as pubsubTopic } from "./pubsub/support.ts";
import { clientOf, testQueue as rabbitmqQueue } from "./rabbitmq/support.ts";
import { testQueue as sqsQueue } from "./sqs/support.ts";

const own = { id: "e1", "ce-note": "mine" };
const body = '{"order":1}';

/** Lets a relay send one effect with `json`, a key, a type, a time and the headers `own`. */
async function relay(t: TestContext, there: Destination): Promise<void> {
  const place = await testOutbox(t);
  const effect = { destination: "there", id: "e1", key: "k", type: "placed", time: new Date(), headers: own };
  await place.commit((tx) => place.outbox.send(tx, { ...effect, json: { order: 1 } }));
  await startRelay(t, place, { there });
  await until(place.attempts, (all) => all.length > 0);
  assert.match((await place.attempts()).join(), /sent$/);
}

async function records(t: TestContext, at: { brokers: unknown; topic: string }, count: number) {
  const kafka = new Kafka({ brokers: String(at.brokers).split(","), logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: `${at.topic}-reader`, maxWaitTimeInMs: 100 });
  onTestEnd(t, () => consumer.disconnect());
  const got: KafkaMessage[] = [];
  await consumer.subscribe({ topic: at.topic, fromBeginning: true });
  await consumer.run({ eachMessage: ({ message }) => Promise.resolve(void got.push(message)) });
  await until(
    () => Promise.resolve(got.length),
    (length) => length >= count,
  );
  return got.map(({ key, value, headers = {} }) => ({
    key: key?.toString(),
    value: value?.toString(),
    headers: Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, String(text)])),
  }));
}

for (const [name, make] of Object.entries(producers)) {
  test(`${name}: a plain record has the payload, the key and the user's headers`, async (t) => {
    const at = await kafkaTopic(t);
    const producer = at && (await make(t, at.brokers));
    if (at === undefined || producer === undefined) return;
    await relay(t, kafkaDestination({ producer, topic: at.topic, plain: true }));
    assert.deepEqual(await records(t, at, 1), [{ key: "k", value: body, headers: own }]);
  });

  test(`${name}: effects that share only a record's key do not wait for each other`, async (t) => {
    const at = await kafkaTopic(t, { configEntries: [{ name: "max.message.bytes", value: "2000" }] });
    const producer = at && (await make(t, at.brokers, { "message.max.bytes": 2_000 }));
    if (at === undefined || producer === undefined) return;
    const place = await testOutbox(t);
    const headers = { "content-type": "text/csv" };
    const one = { destination: "there", tenant: "acme", payload: "a", headers };
    await place.commit((tx) =>
      place.outbox.sendAll(tx, [
        { ...one, id: "later", delayMs: 600_000 },
        { ...one, id: "large", payload: "x".repeat(3_000) },
        { ...one, id: "wrong" },
        { ...one, id: "good" },
      ]),
    );
    const key = ({ id, tenant }: Effect) => (id === "wrong" ? (7 as never) : tenant);
    await startRelay(t, place, { there: kafkaDestination({ producer, topic: at.topic, plain: true, key }) });
    await until(place.attempts, (all) => all.length >= 3);
    const outcomes = (await place.attempts()).map((attempt) => attempt.split(": ")[1]);
    assert.deepEqual(outcomes.sort(), ["rejected", "rejected", "sent"]);
    assert.deepEqual(await records(t, at, 1), [{ key: "acme", value: "a", headers }]);
  });
}

test("in RabbitMQ, a plain message has an id only if properties set it", async (t) => {
  const at = await rabbitmqQueue(t);
  if (at === undefined) return;
  const options = { client: clientOf(at.url), queue: at.queue, plain: true };
  const usual = { headers: own, contentType: "application/json", deliveryMode: 2 };
  for (const [properties, expected] of [
    [{}, usual],
    [{ messageId: "fixed" }, { ...usual, messageId: "fixed" }],
    [({ id }: Effect) => ({ messageId: `my-${id}` }), { ...usual, messageId: "my-e1" }],
  ] as const) {
    await relay(t, rabbitmqDestination({ ...options, properties }));
    const got = await at.admin.get(at.queue, { noAck: true });
    assert.ok(got !== false);
    assert.equal(String(got.content), body);
    assert.deepEqual(JSON.parse(JSON.stringify(got.properties)), expected);
  }
});

test("in RabbitMQ, of plain messages in flight, only those that no queue takes are not sent", async (t) => {
  const at = await rabbitmqQueue(t);
  if (at === undefined) return;
  const exchange = `${at.queue}-events`;
  await at.admin.assertExchange(exchange, "headers", { autoDelete: true });
  await at.admin.bindQueue(at.queue, exchange, "", { wanted: "yes" });
  const destination = rabbitmqDestination({ client: clientOf(at.url), exchange, plain: true });
  onTestEnd(t, () => destination.close?.());
  const wanted = Array.from({ length: 20 }, (_, i) => (i % 2 === 0 ? "yes" : "no"));
  const answers = await Promise.all(
    wanted.map((one) => destination.deliver!(effectOf("there", taken({ headers: { wanted: one } })), t)),
  );
  assert.deepEqual(
    answers.map(kindOf),
    wanted.map((one) => (one === "yes" ? "sent" : "again")),
  );
});

test("a plain message in NATS keeps the id by which the stream drops duplicates", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const options = { jetstream: at.jetstream, headers: natsHeaders, subject: `${at.stream}.new` };
  await relay(t, natsDestination({ ...options, plain: true }));
  const got = await (await jetstreamManager(at.connection)).streams.getMessage(at.stream, { seq: 1 });
  assert.deepEqual(got!.header.keys().sort(), ["Nats-Msg-Id", "ce-note", "id"]);
  assert.equal(got!.string(), body);
});

test("a plain message in a FIFO queue keeps its group and its deduplication id", async (t) => {
  const at = await sqsQueue(t, { fifo: true });
  if (at === undefined) return;
  const { client, queueUrl } = at;
  await relay(t, sqsDestination({ client, queueUrl, plain: true }));
  const { Messages = [] } = await client.send(
    new ReceiveMessageCommand({
      QueueUrl: queueUrl,
      MessageAttributeNames: ["All"],
      MessageSystemAttributeNames: ["All"],
    }),
  );
  const { Body, MessageAttributes = {}, Attributes = {} } = Messages[0]!;
  assert.deepEqual(Object.keys(MessageAttributes).sort(), ["ce-note", "id"]);
  assert.deepEqual([Body, Attributes.MessageGroupId], [body, "k"]);
  assert.match(Attributes.MessageDeduplicationId!, /^sha256-/);
});

test("a plain message in Pub/Sub has only the user's attributes, even one named id", async (t) => {
  const at = await pubsubTopic(t);
  if (at === undefined) return;
  await relay(t, pubsubDestination({ client: at.client, topic: at.topic, plain: true }));
  const subscription = at.client.subscription(at.name);
  onTestEnd(t, () => subscription.close());
  const got = await new Promise((resolve) =>
    subscription.once("message", (message: Message) => {
      message.ack();
      resolve([String(message.data), { ...message.attributes }, message.orderingKey]);
    }),
  );
  assert.deepEqual(got, [body, own, "k"]);
});

test("tracedDestination adds no header for a plain destination", async (t) => {
  const { propagation } = await import("@opentelemetry/api");
  t.mock.method(propagation, "inject", (_: unknown, to: object) => Object.assign(to, { traceparent: "x" }));
  const seen: unknown[] = [];
  const deliver = ({ headers }: Effect) => Promise.resolve(sent(seen.push(headers)));
  for (const destination of [true, false].map((plain) => ({ plain, deliver })))
    await tracedDestination(destination).deliver!(effectOf("there", taken({ headers: own })), t);
  assert.deepEqual(seen, [own, { ...own, traceparent: "x" }]);
});
