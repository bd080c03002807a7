import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import test, { type TestContext } from "node:test";
import { ReceiveMessageCommand, SetQueueAttributesCommand } from "@aws-sdk/client-sqs";
import { jetstreamManager } from "@nats-io/jetstream";
import { headers as natsHeaders } from "@nats-io/transport-node";
import {
  httpDestination,
  kafkaDestination,
  natsDestination,
  pubsubDestination,
  rabbitmqDestination,
  sqsDestination,
  type Destination,
} from "../../src/relay.ts";
import { again, kindOf, sent } from "../../src/relay/answer.ts";
import { effectOf } from "../../src/relay/effect.ts";
import { overLimit, sendAllFitting } from "../../src/relay/fit-trace.ts";
import { testOutbox } from "../outbox/support.ts";
import { effect, startRelay, taken, until } from "../relay/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { producers } from "./kafka/producers.ts";
import { testTopic as kafkaTopic } from "./kafka/support.ts";
import { testStream } from "./nats/support.ts";
import { testTopic as pubsubTopic } from "./pubsub/support.ts";
import { clientOf, testQueue as rabbitmqQueue } from "./rabbitmq/support.ts";
import { testQueue as sqsQueue } from "./sqs/support.ts";

type Headers = Record<string, string>;

const traceparent = `00-${"a1".repeat(16)}-${"b2".repeat(8)}-01`;
const traced = (bytes: number): Headers => ({
  own: "1",
  traceparent,
  tracestate: "a=1",
  baggage: `a=${"x".repeat(bytes)}`,
});
const keptOf = (headers: object = {}): string =>
  Object.keys(traced(0))
    .filter((name) => name in headers)
    .join(" ");

/** Lets a relay send effects with one key, and returns the outcomes of its attempts. */
async function relay(t: TestContext, there: Destination, list: readonly Headers[]): Promise<string> {
  const place = await testOutbox(t);
  const effects = list.map((headers, i) => effect(`m${i}`, { key: "k", headers }));
  await place.commit((tx) => place.outbox.sendAll(tx, effects));
  await startRelay(t, place, { there });
  await until(place.attempts, (all) => all.length >= list.length || all.some((one) => !one.endsWith("sent")));
  return (await place.attempts()).map((one) => one.split(": ")[1]).join(" ");
}

async function assertOnlyTraceYields(t: TestContext, there: Destination, bytes: number): Promise<void> {
  const list = [traced(bytes), traced(1), { ...traced(1), own: "x".repeat(bytes) }];
  assert.equal(await relay(t, there, list), "sent sent rejected");
}

test("SQS gets as much of the trace as its ten attributes allow", async (t) => {
  const at = await sqsQueue(t, { fifo: true });
  if (at === undefined) return;
  const { client, queueUrl } = at;
  const destination = sqsDestination({ client, queueUrl });
  const warnings = t.mock.method(process, "emitWarning", () => undefined);
  const effects = [0, 1, 2, 3, 4].map((n) => {
    const more = Object.fromEntries(Array.from({ length: n }, (_, i) => [`h${i}`, "1"]));
    return effectOf(
      "queue",
      taken({ key: `k${n}`, digest: String(n).repeat(32), headers: { ...traced(1), ...more } }),
    );
  });
  const answers = await destination.deliverBatch!(effects, { signal: t.signal });
  assert.equal(answers.map((one) => kindOf(one!)).join(" "), "sent sent sent sent refused");
  const { Messages = [] } = await client.send(
    new ReceiveMessageCommand({
      QueueUrl: queueUrl,
      MaxNumberOfMessages: 10,
      MessageAttributeNames: ["All"],
    }),
  );
  assert.deepEqual(Messages.map((one) => keptOf(one.MessageAttributes)).sort(), [
    "own",
    "own traceparent",
    "own traceparent tracestate",
    "own traceparent tracestate baggage",
  ]);
  assert.equal(warnings.mock.callCount(), 1);
  assert.match(String(warnings.mock.calls[0]!.arguments[0]), /"queue".*"baggage"/);
});

test("a trace does not make an effect too large for its SQS queue", async (t) => {
  const at = await sqsQueue(t);
  if (at === undefined) return;
  const { client, queueUrl } = at;
  await client.send(
    new SetQueueAttributesCommand({ QueueUrl: queueUrl, Attributes: { MaximumMessageSize: "1024" } }),
  );
  const list = [{ baggage: "x".repeat(2_000) }, {}, { own: "x".repeat(2_000) }];
  assert.equal(await relay(t, sqsDestination({ client, queueUrl }), list), "sent sent rejected");
});

test("Pub/Sub takes an effect whose baggage is too long for an attribute", async (t) => {
  const at = await pubsubTopic(t);
  if (at === undefined) return;
  await assertOnlyTraceYields(t, pubsubDestination({ client: at.client, topic: at.topic }), 1_025);
  assert.equal(await at.unacknowledged(), 2);
});

test("a trace does not make an effect too large for its NATS stream", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const { streams } = await jetstreamManager(at.connection);
  await streams.update(at.stream, { max_msg_size: 2_000 });
  await assertOnlyTraceYields(
    t,
    natsDestination({ jetstream: at.jetstream, headers: natsHeaders, subject: `${at.stream}.new` }),
    3_000,
  );
  assert.equal(await at.held(), 2);
  assert.equal((await streams.getMessage(at.stream, { seq: 1 }))?.header.get("traceparent"), traceparent);
});

for (const [name, make] of Object.entries(producers))
  test(`${name}: a trace does not make an effect too large for its Kafka topic`, async (t) => {
    const at = await kafkaTopic(t, { configEntries: [{ name: "max.message.bytes", value: "2000" }] });
    const producer = at && (await make(t, at.brokers, { "message.max.bytes": 2_000 }));
    if (producer === undefined) return;
    await assertOnlyTraceYields(t, kafkaDestination({ producer, topic: at!.topic }), 3_000);
  });

for (const [name, connect, bytes] of [
  // Just within the outbox's limit, and over amqplib's with the headers that the destination adds.
  ["amqplib", clientOf, 65_400],
  ["amqplib with small frames", (url: string) => clientOf(`${url}?frameMax=8192`), 8_100],
] as const)
  test(`${name}: baggage that does not fit is left out`, async (t) => {
    const at = await rabbitmqQueue(t);
    if (at === undefined) return;
    await assertOnlyTraceYields(t, rabbitmqDestination({ client: connect(at.url), queue: at.queue }), bytes);
    for (const expected of ["own traceparent tracestate", "own traceparent tracestate baggage"]) {
      const got = await at.admin.get(at.queue, { noAck: true });
      assert.equal(got && keptOf(got.properties.headers), expected);
    }
  });

for (const status of [431, 400])
  test(`a server that answers ${status} to a long header gets the effect without its baggage`, async (t) => {
    const seen: string[] = [];
    const server = createServer(({ headers, rawHeaders }, response) => {
      seen.push(keptOf(headers));
      response.writeHead(rawHeaders.join().length > 8_192 ? status : 200).end();
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    onTestEnd(t, () => void server.close());
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    await assertOnlyTraceYields(t, httpDestination({ url }), 8_100);
    assert.equal(seen[1], "own traceparent tracestate");
    assert.equal(seen.length, status === 431 ? 7 : 4, "a 400 with a short trace is not repeated");
  });

test("the outbox stores trace headers of any spelling, up to its limit", async (t) => {
  const headers = { ...traced(65_000), tracestate: "a=\0\ud800\n", "uberctx-ü b": "" };
  assert.equal(await relay(t, { deliver: () => Promise.resolve(sent()) }, [headers]), "sent");
});

test("an effect with too long a trace does not overtake a failed effect of its key", async (t) => {
  const effects = ["a", "b"].map((id) => effectOf("there", taken({ id, key: "k", headers: traced(1) })));
  const failure = again("down");
  const send = t.mock.fn(() => Promise.resolve([failure, overLimit("too large")]));
  assert.deepEqual(await sendAllFitting(effects, send), [failure, undefined]);
  assert.equal(send.mock.callCount(), 1);
});
