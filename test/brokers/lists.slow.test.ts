import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { describe, test, type TestContext } from "node:test";
import { ndjson } from "../../src/brokers/files/ndjson.ts";
import { nats } from "../../src/brokers/nats/source.ts";
import { rabbitmq } from "../../src/brokers/rabbitmq/source.ts";
import { sqs } from "../../src/brokers/sqs/source.ts";
import type { Source } from "../../src/inbox/source.ts";
import { custom } from "../../src/message/formats/custom.ts";
import type { Format, RawDelivery } from "../../src/message/formats/format.ts";
import { identifyDeliveries } from "../../src/message/formats/identify.ts";
import { recordEffect, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { clients, quickKafka, testTopic } from "./kafka/support.ts";
import { testStream } from "./nats/support.ts";
import { clientOf, testQueue as rabbitmqQueue } from "./rabbitmq/support.ts";
import { lambdaOf } from "./sqs/lambda-of.ts";
import { testQueue as sqsQueue } from "./sqs/support.ts";

const eventsOf = ({ body }: RawDelivery) =>
  (JSON.parse(Buffer.from(body!).toString()) as { id?: string }[]).map((event) => ({
    producer: "mailer",
    id: event.id,
    key: "one",
    payload: JSON.stringify(event),
  }));
const formats = { sync: () => custom(eventsOf), async: () => custom(async (delivery) => eventsOf(delivery)) };
const bodies = ['[{"id":"a"},{"id":"b"}]', "[]", '[{"id":"b"},{"name":"no id"},{"id":"c"}]', '[{"id":"d"}]'];

const subjects: Readonly<Record<string, (t: TestContext, identity: Format) => Promise<Source | undefined>>> =
  {
    async Kafka(t, identity) {
      const at = await testTopic(t);
      const client = at && (await clients["kafkajs"]!(t, at));
      await at?.publish(bodies.map((body) => ({ value: Buffer.from(body) })));
      return client && quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity });
    },
    async RabbitMQ(t, identity) {
      const at = await rabbitmqQueue(t);
      for (const body of bodies) await at?.publish(Buffer.from(body));
      return at && rabbitmq({ client: clientOf(at.url), queue: at.queue, identity });
    },
    async NATS(t, identity) {
      const at = await testStream(t);
      for (const body of bodies) await at?.jetstream.publish(`${at.stream}.new`, body);
      return at && nats({ jetstream: at.jetstream, stream: at.stream, consumer: at.consumer, identity });
    },
    async SQS(t, identity) {
      const at = await sqsQueue(t, { fifo: true });
      await at?.send(bodies.map((body) => ({ body, group: "one" })));
      return at && sqs({ client: at.client, queueUrl: at.queueUrl, identity });
    },
    "a file": async (_, identity) =>
      ndjson({ from: Readable.from(bodies.map((body) => Buffer.from(`${body}\n`))), identity }),
  };

async function assertApplied({ effects, quarantined }: Awaited<ReturnType<typeof testInbox>>): Promise<void> {
  assert.deepEqual(await effects(), { a: 1, b: 1, c: 1, d: 1 });
  const entries = (await quarantined()).map(({ code, payload }) => [code, String(payload)]);
  assert.deepEqual(entries, [["no-identity", '{"name":"no id"}']]);
}

for (const [kind, format] of Object.entries(formats)) {
  describe(`a custom format (${kind}) gives many messages or none`, { concurrency: true }, () => {
    for (const [name, subject] of Object.entries(subjects)) {
      test(name, async (t) => {
        const source = await subject(t, format());
        if (source === undefined) return;
        const at = await testInbox(t);
        const run = at.inbox.run(source, recordEffect);
        onTestEnd(t, async () => void (await run.stop()));
        await until(async () => "d" in (await at.effects()) && (await at.quarantined()).length > 0);
        await run.stop();
        await assertApplied(at);
      });
    }

    test("Lambda", async (t) => {
      const at = await testInbox(t);
      const handle = lambdaOf(at.inbox, recordEffect, { identity: format() });
      const eventSourceARN = "arn:aws:sqs:eu-west-1:000000000000:events";
      const Records = bodies.map((body, n) => ({
        messageId: `${n}`,
        body,
        eventSourceARN,
        attributes: {},
        messageAttributes: {},
      }));
      assert.deepEqual(await handle({ Records }), { batchItemFailures: [] });
      await assertApplied(at);
    });
  });
}

test("identify shows each message of a list", () => {
  const deliveries = bodies.map((body) => ({ body }));
  const found = identifyDeliveries(deliveries, { format: formats.sync(), file: "events", seen: new Map() });
  assert.deepEqual(
    found.map(({ result }) => (result.kind === "message" ? result.verdict.is : result.kind)),
    ["new", "new", "ignored", "duplicate", "rejected", "new", "new"],
  );
});
