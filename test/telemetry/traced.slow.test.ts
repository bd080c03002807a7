import assert from "node:assert/strict";
import { test } from "node:test";
import { SpanStatusCode, trace } from "@opentelemetry/api";
import { sqsLambda } from "../../src/sqs.ts";
import { createMessage, defineConsumer, formats, PermanentError, type Message } from "../../src/index.ts";
import { testOutbox } from "../support/outbox.ts";
import { batch } from "../support/route.ts";
import { sent, type Effect } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { traced, tracedDestination, traceHeaders } from "../../src/opentelemetry.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { tracing } from "./tracing.ts";

test("one trace leads from the producer through its outbox, the relay and the handler to the effect", async (t) => {
  const spans = tracing(t);
  const { inbox, store, pool } = await testInbox(t, { outbox: { producer: "shop" } });
  const arrived: Effect[] = [];
  const handler = traced(
    (_: Message, { outbox }) => void outbox.send({ destination: "mail", payload: "hello" }),
  );
  const relay = createRelay({
    producer: "shop",
    store,
    destinations: {
      // In place of a broker and the consumer behind it.
      payments: tracedDestination({
        async deliver({ producer, id, payload, headers }) {
          const { outcome } = await inbox.process({ producer, id, payload, headers }, handler);
          assert.equal(outcome, "applied");
          return sent();
        },
      }),
      mail: tracedDestination({
        async deliver(effect) {
          arrived.push(effect);
          return sent();
        },
      }),
    },
  });
  onTestEnd(t, () => relay.stop());
  await relay.start();
  const outbox = testOutbox({ store, producer: "shop", headers: traceHeaders });
  await trace.getTracer("shop").startActiveSpan("order", async (span) => {
    const client = await pool.connect();
    await client.query("begin");
    await outbox.send(client, { id: "order-1", destination: "payments", payload: "{}" });
    await client.query("commit");
    client.release();
    span.end();
  });
  await until(() => spans().length === 4);

  const names = ["order", "send payments", "process", "send mail"];
  const chain = names.map((name) => spans().find((span) => span.name === name)!);
  const ids = chain.map((span) => span.spanContext().spanId);
  assert.deepEqual(
    chain.map(({ parentSpanContext }) => parentSpanContext?.spanId),
    [undefined, ...ids.slice(0, -1)],
  );
  assert.equal(new Set(chain.map((span) => span.spanContext().traceId)).size, 1);
  const { traceId } = chain[0]!.spanContext();
  assert.equal(arrived[0]!.headers["traceparent"], `00-${traceId}-${ids[3]}-01`);
});

test("a span says why its handler failed, without the error's text", async (t) => {
  const spans = tracing(t);
  const { inbox } = await testInbox(t);
  const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";
  const origin = { source: "payments", partition: 0, position: "7" };
  const failing = traced(async () => {
    throw new PermanentError("card 4111 is unknown");
  });
  await inbox.process(message("one", { headers: { "ce-traceparent": traceparent }, origin }), failing);
  const [span] = spans();
  assert.equal(span!.name, "process payments");
  assert.equal(span!.parentSpanContext?.spanId, "b7ad6b7169203331");
  assert.deepEqual([span!.status, span!.events], [{ code: SpanStatusCode.ERROR }, []]);
  assert.deepEqual(span!.attributes, {
    "messaging.system": "kafka",
    "messaging.operation.name": "process",
    "messaging.operation.type": "process",
    "messaging.message.id": "one",
    "messaging.destination.name": "payments",
    "error.type": "handler-rejected",
  });
});

test("a batch has one span, with links to the traces of its messages", async (t) => {
  const spans = tracing(t);
  const { inbox, effects } = await testInbox(t);
  const traceIds = ["1", "2"].map((digit) => digit.repeat(32));
  const messages = traceIds.map((id) =>
    createMessage(message(id, { headers: { traceparent: `00-${id}-b7ad6b7169203331-01` } })),
  );
  await inbox.processBatch(
    [...messages, message("three")],
    traced(
      batch(async (list, { tx }) => {
        for (const { id } of list) await tx.query("insert into applied (message_id) values ($1)", [id]);
      }),
    ),
  );
  assert.equal(Object.keys(await effects()).length, 3);
  const links = spans().flatMap((span) => span.links.map((link) => link.context.traceId));
  assert.deepEqual(links.sort(), traceIds);
});

const [publishers, others] = ["a", "b"].map((digit) => digit.repeat(32)) as [string, string];
const parentIn = (traceId: string): string => `00-${traceId}-${"1".repeat(16)}-01`;

for (const [where, headers] of [
  ["Google's client", { googclient_traceparent: parentIn(publishers) }],
  ["a client that capitalizes names", { Traceparent: parentIn(publishers) }],
  ["a CloudEvent of AMQP", { "cloudEvents:traceparent": parentIn(publishers) }],
  ["a forwarder", { traceparent: parentIn(publishers), googclient_traceparent: parentIn(others) }],
  [
    "an unwrapped push behind a load balancer",
    {
      "x-goog-pubsub-message-id": "1",
      traceparent: parentIn(others),
      googclient_traceparent: parentIn(publishers),
    },
  ],
] as const)
  test(`a handler continues the trace of ${where}`, async (t) => {
    const spans = tracing(t);
    const { inbox } = await testInbox(t);
    await inbox.process(
      message("m1", { headers }),
      traced(() => undefined),
    );
    assert.deepEqual(
      spans().map((span) => span.spanContext().traceId),
      [publishers],
    );
  });

test("the X-Ray trace of an SQS message is where OpenTelemetry's propagator looks for it", async (t) => {
  const { pool, schema } = await testInbox(t);
  const AWSTraceHeader = "Root=1-5759e988-bd862e3fe1be46a994272793;Parent=53995c3f42cd8ad8;Sampled=1";
  const seen: unknown[] = [];
  const consumer = defineConsumer({
    name: "accounting",
    pool,
    schema,
    routes: {
      payments: {
        format: formats.sqs({ producer: "shop", idFrom: "broker" }),
        handler: ({ headers }) => void seen.push(headers["x-amzn-trace-id"]),
      },
    },
  });
  onTestEnd(t, () => consumer.close());
  const lambda = sqsLambda(consumer.route("payments"));
  const eventSourceARN = "arn:aws:sqs:eu-west-1:1:payments";
  await lambda({
    Records: [
      { messageId: "1", body: "{}", eventSourceARN, attributes: { AWSTraceHeader }, messageAttributes: {} },
    ],
  });
  assert.deepEqual(seen, [AWSTraceHeader]);
});
