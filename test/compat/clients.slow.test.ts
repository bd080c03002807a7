import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { Connection } from "rabbitmq-client";
import { cursor, kafka, platformatic } from "../../src/kafka.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import { createInbox, formats, sql, type Source } from "../../src/index.ts";
import {
  createRelay,
  kafkaDestination,
  platformaticProducer,
  rabbitmqDestination,
  type Destination,
} from "../../src/relay.ts";
import { kafkajsClient } from "../brokers/kafka/kafkajs-client.ts";
import { assertCommitted, identity, testTopic } from "../brokers/kafka/support.ts";
import { testQueue } from "../brokers/rabbitmq/support.ts";
import { testStore, type TestStore } from "../operate/quarantine/support.ts";
import { platformaticPath } from "../support/services/platformatic.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { request, silent } from "./support.ts";
import { replay, replayKafka } from "../../src/replay.ts";

async function relayTo(t: TestContext, { store }: TestStore, out: Destination): Promise<void> {
  const relay = createRelay({ store, destinations: { out }, logger: silent });
  onTestEnd(t, () => relay.stop());
  await relay.start();
}

/** Runs a source. `applied` waits until so many payloads are committed. */
async function consume(t: TestContext, { store, pool }: TestStore, source: Source) {
  await pool.query("create table if not exists got (n serial, body text)");
  const run = createInbox({ store, consumer: "c" }).run(
    source,
    (message) => sql`insert into got (body) values (${message.text()})`,
  );
  onTestEnd(t, async () => void (await run.stop()));
  const bodies = async (): Promise<string[]> =>
    (await pool.query<{ body: string }>("select body from got order by n")).rows.map(({ body }) => body);
  return {
    run,
    applied: (count: number) => Promise.race([run.finished, until(bodies, ({ length }) => length >= count)]),
  };
}

test("rabbitmq-client delivers exact bytes once, also after its queue was deleted, and stays the caller's", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const client = new Connection(at.url);
  onTestEnd(t, () => client.close());
  const { run, applied } = await consume(
    t,
    await testStore(t),
    rabbitmq({ client, queue: at.queue, producer: "shop", reconnectDelayMs: 10 }),
  );
  const body = '{ "amount": 9007199254740993 }';
  await at.publish(body, { messageId: "1", contentType: "application/json" });
  await applied(1);
  await at.admin.deleteQueue(at.queue);
  await at.admin.assertQueue(at.queue, { durable: true });
  await at.publish(body, { messageId: "1", contentType: "application/json" });
  await at.publish("second", { messageId: "2", contentType: "text/plain" });
  assert.deepEqual(await applied(2), [body, "second"]);
  await until(() => run.stats().settled >= 3);
  await run.stop();
  assert.equal((await client.queueDeclare({ queue: at.queue, passive: true })).messageCount, 0);
});

test("the priority of a consumer reaches RabbitMQ", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const { queue } = at;
  await at.admin.consume(queue, () => undefined, { noAck: true });
  const source = rabbitmq({
    client: () => new Connection(at.url),
    queue,
    producer: "shop",
    priority: 5,
    queueFacts: { type: "classic" },
  });
  const { applied } = await consume(t, await testStore(t), source);
  await until(async () => (await at.admin.checkQueue(queue)).consumerCount === 2);
  for (const messageId of ["1", "2", "3", "4"]) await at.publish("x", { messageId });
  assert.deepEqual(await applied(4), ["x", "x", "x", "x"]);
});

test("rabbitmq-client publishes persistent messages, and an unroutable one is not sent", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const place = await testStore(t);
  await request(
    place,
    { destination: "out", id: "good", payload: "5" },
    { destination: "out", id: "lost", payload: "6" },
  );
  await relayTo(
    t,
    place,
    rabbitmqDestination({
      client: () => new Connection(at.url),
      queue: ({ id }) => (id === "good" ? at.queue : `${at.queue}-missing`),
    }),
  );
  await until(async () => (await place.admin.countWaiting()) === 0);
  assert.deepEqual(
    (await place.admin.listQuarantine()).map(({ messageId }) => messageId),
    ["lost"],
  );
  const got = await at.admin.get(at.queue);
  assert.deepEqual(got && [got.content.toString(), got.properties.deliveryMode], ["5", 2]);
});

test("platformatic sends in order, refuses a record that is too large, and reads by id and by cursor", async (t) => {
  const path = platformaticPath(t);
  const at = path && (await testTopic(t, { configEntries: [{ name: "max.message.bytes", value: "10000" }] }));
  if (!at) return;
  const { Consumer, Producer } = (await import(path)) as Record<"Consumer" | "Producer", new () => object>;
  const config = { clientId: "test", bootstrapBrokers: at.brokers };
  const place = await testStore(t);
  await relayTo(
    t,
    place,
    kafkaDestination({ producer: platformaticProducer(Producer, config), topic: at.topic }),
  );
  await request(place, { destination: "out", id: "large", payload: "x".repeat(20_000) });
  await until(() => place.admin.countQuarantine());
  await request(place, ...["1", "2", "3"].map((id) => ({ destination: "out", id, key: "k", payload: id })));
  const read = { client: platformatic(Consumer, config), topics: [at.topic], commitIntervalMs: 20 };
  const source = kafka({ ...read, groupId: at.groupId, identity: formats.cloudevents() });
  const byId = await consume(t, place, source);
  const byCursor = await consume(
    t,
    await testStore(t),
    kafka({ ...read, groupId: `${at.groupId}-2`, identity: cursor() }),
  );
  for (const { applied } of [byId, byCursor]) assert.deepEqual(await applied(3), ["1", "2", "3"]);
  await assertCommitted(at, 3);

  // As after a failover of the database, which has lost its note.
  await place.pool.query("update log set settled_offset = -1, settled_digest = ''");
  source.readAgain!(undefined);
  await at.publish([
    { value: "4", headers: { ce_specversion: "1.0", ce_id: "4", ce_source: "shop", ce_type: "t" } },
  ]);
  assert.deepEqual(await byId.applied(4), ["1", "2", "3", "4"]);
});

test("a replay of Kafka takes cursor() as its identity", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const { pool, schema } = await testStore(t);
  const { admin, groupId, topic, brokers } = at;
  await at.publish([{ value: "1" }, { value: "2" }]);
  const client = await kafkajsClient(t, { brokers, sessionTimeoutMs: 60_000, pollIntervalMs: 120_000 });
  const source = replayKafka({
    client,
    admin,
    groupId,
    topics: [topic],
    identity: cursor({ topicIds: { [topic]: "id" }, clusterId: "c" }),
  });
  const policy = { kind: "projection", name: "view", version: 1 } as const;
  const { counts } = await replay(pool, {
    schema,
    policy,
    source,
    by: "ann",
    why: "new",
    handler: () => undefined,
  }).finished;
  assert.equal(counts.applied, 2);
});

test("in strict order, a Kafka source applies nothing once another process has taken its partition", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const place = await testStore(t);
  const client = await kafkajsClient(t, {
    brokers: at.brokers,
    sessionTimeoutMs: 60_000,
    pollIntervalMs: 120_000,
  });
  await at.publish([{ id: "1" }, { id: "1" }]);
  const { run } = await consume(
    t,
    place,
    kafka({ client, topics: [at.topic], groupId: at.groupId, identity, order: "strict" }),
  );
  await assertCommitted(at, 2);
  await place.pool.query("update log set epoch = epoch + 1");
  await at.publish([{ id: "2" }]);
  await until(() => run.stats().settled >= 3);
  await run.stop();
  assert.deepEqual((await place.pool.query("select body from got")).rows, [{ body: "1" }]);
  assert.equal(await at.committed(), 2);
});
