import assert from "node:assert/strict";
import { test } from "node:test";
import { CreateQueueCommand } from "@aws-sdk/client-sqs";
import type pg from "pg";
import type { KafkaClient } from "../../../src/brokers/kafka/kafka-client.ts";
import { kafka } from "../../../src/kafka.ts";
import { reportKept as tellKafka } from "../../../src/brokers/kafka/kept.ts";
import type { NatsJetStream } from "../../../src/brokers/nats/jetstream.ts";
import { nats } from "../../../src/nats.ts";
import { reportKept as tellNats } from "../../../src/brokers/nats/kept.ts";
import type { Intake, Kept } from "../../../src/inbox/source.ts";
import { kafkaFacts } from "../../../src/retention.ts";
import { sqs } from "../../../src/sqs.ts";
import { listSource } from "../waiting/support.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { formats } from "../../../src/index.ts";
import { sqsServer } from "../../operate/retention/sqs-server.ts";
import { clients, identity, testTopic } from "../../brokers/kafka/support.ts";
import { testStream } from "../../brokers/nats/support.ts";
import { until } from "../../support/wait.ts";
import { message, recordEffect, testInbox } from "../support.ts";

const day = 86_400_000;

/** For how many days the ids of a consumer are kept. `null`: forever. `undefined`: nothing is known of it. */
async function daysOf(pool: pg.Pool, consumer: string): Promise<number | null | undefined> {
  const { rows } = await pool.query<{ days: number | null }>(
    "select window_ms::float8 / 86400000 as days from retention where consumer = $1",
    [consumer],
  );
  return rows[0]?.days;
}

test("ids are kept for 30 days, or as long as a broker can deliver their messages again", async (t) => {
  const { pool, inboxWith, logged } = await testInbox(t);
  const queue = { name: "sqs:orders", kind: "queue", retentionMs: 14 * day } as const;
  const cases: readonly [readonly Kept[], number | null, RegExp | undefined, string?][] = [
    [[], 30, undefined],
    [[queue], 30, undefined],
    [[queue], 15, /for 15d, because messages of sqs:orders can come again for so long/, "7d"],
    [
      [{ name: "kafka:log", retentionMs: 40 * day }, queue],
      41,
      /kept for 41d, because messages of kafka:log/,
    ],
    [[{ ...queue, deadLetter: { name: "dead", retentionMs: 20 * day } }], 35, /kept for 35d/],
    [[{ name: "nats:log", retentionMs: Infinity }], 30, /for 30d, but nats:log keeps messages forever/],
    [[{ ...queue, retentionMs: Infinity }], 30, undefined],
    [[{ name: "kafka:log", retentionMs: Infinity }], null, undefined, "forever"],
    [[], 90, undefined, "90d"],
  ];
  for (const [i, [kept, days, text, retention]] of cases.entries()) {
    const consumer = `c${i}`;
    const run = inboxWith({ consumer, retention }).run(listSource([message("m1")]), recordEffect, {
      kept: async () => kept,
    });
    await run.finished;
    const told = logged.filter((line) => line.includes(`Ids of "${consumer}"`));
    assert.deepEqual([i, await daysOf(pool, consumer), told.length], [i, days, text === undefined ? 0 : 1]);
    assert.match(told[0] ?? "", text ?? /^$/);
  }
  // 90 days in seconds would be two hours in milliseconds.
  for (const retention of ["soon", "59m", "90", 7_776_000, Infinity, null, "200000d"])
    assert.throws(() => inboxWith({ retention: retention as string }), { code: "invalid-option" });
});

test("of several processes the longest time applies, and a shorter one a week after the last one asked for more", async (t) => {
  const { pool, inboxWith, store } = await testInbox(t);
  const use = async (retention: string): Promise<number | null | undefined> => {
    await inboxWith({ retention }).process(message(retention), recordEffect);
    return daysOf(pool, "accounting");
  };
  assert.deepEqual(
    [await use("60d"), await use("30d"), await use("90d"), await use("30d")],
    [60, 60, 90, 90],
  );
  await pool.query("update retention set wanted_at = wanted_at - interval '8 days'");
  assert.equal(await use("40d"), 40);
  assert.equal(await use("forever"), null);
  assert.equal(await use("40d"), null);
  await pool.query("update retention set wanted_at = wanted_at - interval '8 days'");
  assert.equal(await use("40d"), 40);
  // Processes only make longer what a person has set.
  await setWindow(store, { consumer: "accounting" }, 60 * day, { by: "ann", why: "an audit" });
  assert.deepEqual([await use("40d"), await use("90d")], [60, 90]);
  await pool.query("update retention set wanted_at = wanted_at - interval '8 days'");
  assert.equal(await use("40d"), 90);
});

test("SQS tells by itself how long its queue keeps messages", async (t) => {
  const { pool, inboxWith } = await testInbox(t);
  const { client } = await sqsServer(t);
  const { QueueUrl } = await client.send(
    new CreateQueueCommand({ QueueName: "kept", Attributes: { MessageRetentionPeriod: String(4 * 86_400) } }),
  );
  const run = inboxWith({ retention: "1d" }).run(
    sqs({ client, queueUrl: QueueUrl!, identity: formats.sqs({ producer: "shop", idFrom: "broker" }) }),
    recordEffect,
  );
  await until(async () => (await daysOf(pool, "accounting")) === 5);
  await run.stop();
});

test("Kafka tells by itself how long its topics keep messages", async (t) => {
  const config = { "retention.ms": String(40 * day), "segment.ms": String(day) };
  const configEntries = Object.entries(config).map(([name, value]) => ({ name, value }));
  const at = await testTopic(t, { configEntries });
  if (at === undefined) return;
  const { pool, inbox } = await testInbox(t);
  const client = (await clients["kafkajs"]!(t, at))!;
  const run = inbox.run(kafka({ client, topics: [at.topic], groupId: at.groupId, identity }), recordEffect);
  await until(async () => (await daysOf(pool, "accounting")) === 42);
  await run.stop();
});

test("with Confluent's client, kept and kafkaFacts say how long a topic keeps messages", async (t) => {
  const at = await testTopic(t);
  const client = at && (await clients["confluent"]!(t, at));
  if (at === undefined || client === undefined) return;
  const { pool, inbox, logged } = await testInbox(t);
  const config = { "retention.ms": String(40 * day), "segment.ms": String(day) };
  const run = inbox.run(kafka({ client, topics: [at.topic], groupId: at.groupId, identity }), recordEffect, {
    kept: async () => kafkaFacts("payments", config),
  });
  await until(async () => ((await daysOf(pool, "accounting")) ?? 0) > 30);
  await run.stop();
  assert.equal(await daysOf(pool, "accounting"), 42);
  assert.doesNotMatch(logged.join("\n"), /could not ask/);
});

test("JetStream tells by itself what its stream keeps", async (t) => {
  const at = await testStream(t);
  if (at === undefined) return;
  const { inbox, logged } = await testInbox(t);
  const { stream, consumer, jetstream } = at;
  const run = inbox.run(
    nats({ stream, consumer, jetstream, identity: formats.nats({ producer: "shop" }) }),
    recordEffect,
  );
  await until(async () => logged.some((line) => line.includes(`nats:${stream} keeps messages forever`)));
  await run.stop();
});

test("a broker that refuses to tell, and a client that cannot ask, are warnings that say what to do; no failures", async () => {
  const told: Kept[] = [];
  const said: string[] = [];
  const asks = {
    warn: (text: string) => void said.push(text),
    kept: (list: readonly Kept[]) => told.push(...list),
  };
  const intake = asks as unknown as Intake;
  const clientWith = (topicConfig?: KafkaClient["topicConfig"]): KafkaClient =>
    ({ name: "fake", ...(topicConfig && { topicConfig }) }) as KafkaClient;
  const refuse = () => Promise.reject(new Error("Not authorized to access topics"));
  await tellKafka(clientWith(refuse), ["orders"], intake);
  await tellKafka(clientWith(), ["orders"], intake);
  await tellKafka(
    clientWith(async (topic) => (topic === "orders" ? { "retention.ms": "soon" } : { "retention.ms": "-1" })),
    ["orders", "bills"],
    intake,
  );
  const streams = { info: refuse };
  const jetstream = { jetstreamManager: async () => ({ streams }) } as unknown as NatsJetStream;
  await tellNats(jetstream, "orders", intake);
  const queue = { info: async () => ({ config: { retention: "workqueue", max_age: 0 } }) };
  await tellNats({ jetstreamManager: async () => ({ streams: queue }) } as never, "orders", intake);
  assert.deepEqual(told, [
    { name: "kafka:bills", kind: "log", retentionMs: Infinity },
    { name: "nats:orders", kind: "queue", retentionMs: Infinity },
  ]);
  assert.equal(said.length, 4);
  for (const [i, expected] of [
    /orders \(Not authorized to access topics\).* Allow this user DescribeConfigs .*set `kept` on the route/,
    /fake cannot ask.*enough\. To tell it, set `kept`/,
    /has no retention\.ms or no segment\.ms/,
    /Not authorized.* Allow this user requests to \$JS\.API\.STREAM\.INFO\.orders/,
  ].entries())
    assert.match(said[i]!, expected);
  const unasked = { ...asks, kept: undefined } as unknown as Intake;
  await tellKafka(
    clientWith(() => assert.fail("asked")),
    ["orders"],
    unasked,
  );
  assert.equal(said.length, 4);
});
