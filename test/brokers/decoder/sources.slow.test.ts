import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { describe, test, type TestContext } from "node:test";
import { z } from "zod";
import { ndjson } from "../../../src/brokers/files/ndjson.ts";
import { nats } from "../../../src/brokers/nats/source.ts";
import { rabbitmq } from "../../../src/brokers/rabbitmq/source.ts";
import { sqs } from "../../../src/brokers/sqs/source.ts";
import type { MessageHandler } from "../../../src/inbox/handler.ts";
import type { Source } from "../../../src/inbox/source.ts";
import { decoded } from "../../../src/message/formats/decoded.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { clients, quickKafka, testTopic } from "../kafka/support.ts";
import { testStream } from "../nats/support.ts";
import { clientOf, testQueue as rabbitmqQueue } from "../rabbitmq/support.ts";
import { testQueue as sqsQueue } from "../sqs/support.ts";
import { payments, schemaIds, testRegistry, type TestRegistry } from "./registry.ts";

/** Publishes the bodies, and returns a function that makes a source for them. */
type Subject = (
  t: TestContext,
  bodies: readonly Buffer[],
  registry: TestRegistry,
) => Promise<(() => Source) | undefined>;

const subjects: Readonly<Record<string, Subject>> = {
  async Kafka(t, bodies, { identity }) {
    const at = await testTopic(t);
    const client = at && (await clients["kafkajs"]!(t, at));
    await at?.publish(bodies.map((value) => ({ value })));
    return client && (() => quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
  },
  async RabbitMQ(t, bodies, { identity }) {
    const at = await rabbitmqQueue(t);
    for (const body of bodies) await at?.publish(body);
    return at && (() => rabbitmq({ client: clientOf(at.url), queue: at.queue, identity }));
  },
  async NATS(t, bodies, { identity }) {
    const at = await testStream(t);
    for (const body of bodies) await at?.jetstream.publish(`${at.stream}.new`, body);
    return (
      at && (() => nats({ jetstream: at.jetstream, stream: at.stream, consumer: at.consumer, identity }))
    );
  },
  async SQS(t, bodies, { decode }) {
    const at = await sqsQueue(t, { fifo: true });
    await at?.send(bodies.map((body) => ({ body: body.toString("base64"), group: "alice" })));
    const identity = decoded((body) => decode(Buffer.from(body.toString(), "base64")), payments);
    return at && (() => sqs({ client: at.client, queueUrl: at.queueUrl, identity }));
  },
  async "a file"(_, bodies, { identity }) {
    const lines = bodies.map((body) => Buffer.from(`{"bodyBase64":"${body.toString("base64")}"}\n`));
    return () => ndjson({ from: Readable.from(lines), identity });
  },
};

describe(
  "Avro and Protobuf arrive in order after an outage of the registry, and after a stop during it",
  { concurrency: true },
  () => {
    for (const [name, subject] of Object.entries(subjects)) {
      test(name, async (t) => {
        const registry = await testRegistry(t);
        const { encode } = registry;
        const { newerAvro, protobuf } = schemaIds;
        const garbage = Buffer.from("not Avro");
        const [a, b, c] = [await encode("a"), await encode("b", protobuf), await encode("c")];
        const source = await subject(
          t,
          [a, b, c, garbage, await encode("a", newerAvro), await encode("d")],
          registry,
        );
        if (source === undefined) return;
        const validate = z.object({ amount: z.literal(5) }) as never;
        const { inboxWith, logged, effects, quarantined, pool } = await testInbox(t, {
          validate,
          retry: { maxAttempts: 1 },
        });
        const handler: MessageHandler = (message, context) => {
          assert.deepEqual([message.data, message.key], [{ amount: 5 }, "alice"]);
          assert.ok(message.origin);
          return recordEffect(message, context);
        };
        // The client knows the schema of a, c and d. Only b needs the registry.
        await registry.decode(a);
        registry.state = "reset";

        const first = inboxWith({}).run(source(), handler);
        onTestEnd(t, async () => void (await first.stop()));
        await until(
          async () => "a" in (await effects()) && logged.join().includes("The decoder cannot work"),
        );
        await first.stop();
        assert.deepEqual(await effects(), { a: 1 });

        registry.state = 503;
        const second = inboxWith({}).run(source(), handler);
        onTestEnd(t, async () => void (await second.stop()));
        await until(async () => logged.join().includes("No schema"));
        registry.state = "up";
        await until(async () => "d" in (await effects()) && (await quarantined()).length > 0);
        await second.stop();
        const { rows } = await pool.query<{ id: string }>("select message_id as id from applied order by at");
        assert.deepEqual(
          rows.map(({ id }) => id),
          ["a", "b", "c", "d"],
        );
        assert.deepEqual(
          (await quarantined()).map(({ code }) => code),
          ["malformed"],
        );
      });
    }
  },
);
