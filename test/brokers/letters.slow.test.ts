// The dead letter of a real webhook goes through each kind of destination.
import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import test, { type TestContext } from "node:test";
import { ReceiveMessageCommand } from "@aws-sdk/client-sqs";
import type { Message as PubsubMessage } from "@google-cloud/pubsub";
import { jetstreamManager } from "@nats-io/jetstream";
import { headers as natsHeaders } from "@nats-io/transport-node";
import { Kafka, logLevel, type KafkaMessage } from "kafkajs";
import {
  defineConsumer,
  formats,
  quarantine,
  type Consumer,
  type ConsumerDefinition,
  type Message,
} from "../../src/index.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import {
  httpDestination,
  inboxDestination,
  kafkaDestination,
  natsDestination,
  pubsubDestination,
  rabbitmqDestination,
  sqsDestination,
  type Destination,
} from "../../src/relay.ts";
import { github } from "../../src/senders.ts";
import { quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { inTime, until } from "../support/wait.ts";
import { producers } from "./kafka/producers.ts";
import { testTopic as kafkaTopic } from "./kafka/support.ts";
import { testStream } from "./nats/support.ts";
import { testTopic as pubsubTopic } from "./pubsub/support.ts";
import { classic, clientOf, testQueue as rabbitmqQueue, type TestQueue } from "./rabbitmq/support.ts";
import { testQueue as sqsQueue } from "./sqs/support.ts";

const define = defineConsumer as (definition: ConsumerDefinition) => Consumer;
const secret = "the secret of the webhook";
const body = '{"action":"opened", "issue":{"id":7}, "repository":{"id":1296269,"full_name":"octo/shop"}}';
const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
const headers = {
  accept: "*/*",
  "content-type": "application/json",
  "user-agent": "GitHub-Hookshot/044aadd",
  "x-forwarded-for": "192.0.2.1",
  "x-github-delivery": "72d3162e-cc78-11e3-81ab-4c9367dc0958",
  "x-github-event": "issues",
  "x-github-hook-id": "292430182",
  "x-github-hook-installation-target-id": "79929171",
  "x-github-hook-installation-target-type": "repository",
  "x-hub-signature-256": `sha256=${createHmac("sha256", secret).update(body).digest("hex")}`,
  "x-partner-pin": "4711",
  traceparent,
};

async function startShop(t: TestContext, route: object, failed: Destination) {
  const place = await shop(t);
  const routes = { orders: { ...route, deadLetters: "failed" } as never };
  const consumer = place.closing(
    define({ ...place.options, routes, destinations: { failed: { via: () => failed } } }),
  );
  await consumer.start(quietly);
  return async (deliver: (consumer: Consumer) => Promise<unknown>) => {
    await deliver(consumer);
    const outcomes = "select outcome, error from inbox.attempt where queue = '>failed'";
    const { rows } = await until(
      () => place.pool.query(outcomes),
      ({ rowCount }) => rowCount! > 0,
    );
    assert.deepEqual(rows, [{ outcome: "sent", error: null }]);
  };
}

/** Has a route reject GitHub's webhook, and its letter sent. Resolves with the headers that the letter must have. */
async function reject(t: TestContext, failed: Destination): Promise<Record<string, string>> {
  let got: Message | undefined;
  const handler = (message: Message) => ((got = message), quarantine("There is no such project."));
  const send = await startShop(t, { webhook: github({ secret }), handler }, failed);
  const request = new Request("http://localhost/", { method: "POST", headers, body });
  await send((consumer) => consumer.route("orders").fetch(request));
  assert.ok(got?.key !== undefined);
  return {
    "content-type": "application/json",
    traceparent,
    "dead-letter-code": "handler-rejected",
    "dead-letter-entry": "1",
    "dead-letter-id": got.id,
    "dead-letter-producer": got.producer,
    "dead-letter-key": got.key,
  };
}

/** Returns headers as texts, without the attributes of the CloudEvent and those that the transport adds. */
const ownOf = (all: object, ...added: string[]) =>
  Object.fromEntries(
    Object.entries(all)
      .filter(([name]) => !/^(?:ce[-_]|cloudEvents:)/.test(name) && !added.includes(name))
      .map(([name, value]) => [name, String(value)]),
  );

async function nextIn({ admin, queue }: TestQueue) {
  const got = await admin.get(queue, { noAck: true });
  assert.ok(got !== false);
  return got;
}

test("a webhook's letter goes through RabbitMQ", async (t) => {
  const at = await rabbitmqQueue(t);
  if (at === undefined) return;
  const expected = await reject(t, rabbitmqDestination({ client: clientOf(at.url), queue: at.queue }));
  const { content, properties } = await nextIn(at);
  const all = { ...properties.headers, "content-type": properties.contentType as string };
  assert.deepEqual([String(content), ownOf(all)], [body, expected]);
});

for (const plain of [false, true])
  test(`the letter of RabbitMQ's message keeps its properties after a stored retry, with plain: ${plain}`, async (t) => {
    const [from, to] = [await rabbitmqQueue(t), await rabbitmqQueue(t)];
    if (from === undefined || to === undefined) return;
    const client = clientOf(from.url);
    const route = {
      source: (own: object) => rabbitmq({ ...own, client, queue: from.queue, queueFacts: classic } as never),
      format: formats.rabbitmq({ producer: "shop" }),
      keyless: "parallel",
      retry: { maxAttempts: 2, delayMs: 1 },
      handler: () => Promise.reject(new Error("There is no such product.")),
    };
    const send = await startShop(t, route, rabbitmqDestination({ client, queue: to.queue, plain }));
    const kept = { contentType: "application/xml", correlationId: "request-7", replyTo: "replies" };
    await send(() => from.publish("<order/>", { messageId: "o1", ...kept }));
    const { contentType, correlationId, replyTo } = (await nextIn(to)).properties as typeof kept;
    assert.deepEqual({ contentType, correlationId, replyTo }, kept);
  });

test("a header cannot give a letter the reply address at which RabbitMQ ends the channel", async (t) => {
  const at = await rabbitmqQueue(t);
  if (at === undefined) return;
  const failed = rabbitmqDestination({ client: clientOf(at.url), queue: at.queue });
  const send = await startShop(t, { handler: () => quarantine("no") }, failed);
  const odd = { "amqp-reply-to": "amq.rabbitmq.reply-to", "amqp-correlation-id": "x".repeat(256) };
  await send((shop) => shop.route("orders").process({ producer: "shop", id: "o1", json: {}, headers: odd }));
  const { properties } = await nextIn(at);
  assert.deepEqual([properties.replyTo, properties.correlationId], [undefined, undefined]);
});

for (const [name, make] of Object.entries(producers))
  test(`${name}: the record of a webhook's letter has the message's key`, async (t) => {
    const at = await kafkaTopic(t);
    const producer = at && (await make(t, at.brokers));
    if (at === undefined || producer === undefined) return;
    const expected = await reject(
      t,
      kafkaDestination({ producer, topic: at.topic, plain: name === "kafkajs" }),
    );
    const kafka = new Kafka({ brokers: [...at.brokers], logLevel: logLevel.NOTHING });
    const reader = kafka.consumer({ groupId: at.groupId, maxWaitTimeInMs: 100 });
    onTestEnd(t, () => reader.disconnect());
    const records: KafkaMessage[] = [];
    await reader.subscribe({ topic: at.topic, fromBeginning: true });
    await reader.run({ eachMessage: ({ message }) => Promise.resolve(void records.push(message)) });
    await until(() => records.length > 0);
    const { key, value, headers = {} } = records[0]!;
    assert.deepEqual(
      [String(key), String(value), ownOf(headers)],
      [expected["dead-letter-key"], body, expected],
    );
  });

test("a webhook's letter goes through NATS", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const options = { jetstream: at.jetstream, headers: natsHeaders, subject: `${at.stream}.new` };
  const expected = await reject(t, natsDestination(options));
  const got = (await (await jetstreamManager(at.connection)).streams.getMessage(at.stream, { seq: 1 }))!;
  const all = Object.fromEntries(got.header.keys().map((name) => [name, got.header.get(name)]));
  assert.deepEqual([got.string(), ownOf(all, "Nats-Msg-Id")], [body, expected]);
});

for (const options of [{ fifo: false }, { fifo: true }, { fifo: false, plain: true }])
  test(`a webhook's letter fits SQS's ten attributes, with ${JSON.stringify(options)}`, async (t) => {
    const { fifo, plain = false } = options;
    const at = await sqsQueue(t, { fifo });
    if (at === undefined) return;
    const { client, queueUrl } = at;
    const expected = await reject(t, sqsDestination({ client, queueUrl, plain }));
    const asked = new ReceiveMessageCommand({ QueueUrl: queueUrl, MessageAttributeNames: ["All"] });
    const { Body, MessageAttributes = {} } = (await client.send(asked)).Messages![0]!;
    const all = Object.entries(MessageAttributes).map(([name, one]) => [name, one.StringValue]);
    assert.equal(all.length, plain ? 7 : 10);
    assert.deepEqual(
      [Body, ownOf(Object.fromEntries(all) as object)],
      [body, plain ? expected : ownOf(expected, "traceparent")],
    );
  });

test("a webhook's letter goes through Pub/Sub", async (t) => {
  const at = await pubsubTopic(t);
  if (at === undefined) return;
  const expected = await reject(t, pubsubDestination({ client: at.client, topic: at.topic }));
  const subscription = at.client.subscription(at.name);
  onTestEnd(t, () => subscription.close());
  const [got] = (await inTime("the letter arrives", once(subscription, "message"))) as [PubsubMessage];
  got.ack();
  assert.deepEqual([String(got.data), ownOf(got.attributes, "id")], [body, expected]);
});

test("a webhook's letter goes over HTTP", async (t) => {
  const got: unknown[] = [];
  const added = ["host", "connection", "content-length", "user-agent", "idempotency-key"];
  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    got.push(await text(request), ownOf(request.headers, ...added));
    response.end();
  }
  const server = createServer((request, response) => void answer(request, response)).listen(0, "127.0.0.1");
  await once(server, "listening");
  onTestEnd(t, () => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const expected = await reject(t, httpDestination({ url }));
  assert.deepEqual(got, [body, expected]);
});

test("a webhook's letter goes to another inbox", async (t) => {
  const there = await shop(t);
  const got: Message[] = [];
  const routes = { letters: { handler: (letter: Message) => void got.push(letter) } };
  await there.closing(define({ ...there.options, name: "support", routes })).start(quietly);
  const expected = await reject(
    t,
    inboxDestination({ store: there.store, consumer: "support", route: "letters" }),
  );
  await until(() => got.length > 0);
  assert.deepEqual([got[0]!.text(), got[0]!.key, got[0]!.headers], [body, undefined, expected]);
});
