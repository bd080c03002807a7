import assert from "node:assert/strict";
import test from "node:test";
import { Kafka } from "kafkajs";
import {
  alreadyApplied,
  defineConsumer,
  formats,
  type MessageHandler,
  type RouteDefinition,
} from "../../../src/index.ts";
import { kafka, kafkajs } from "../../../src/kafka.ts";
import { loadRecipe, recipeText } from "../../inbox/adopting-recipes.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { inboxDatabase } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import { testTopic, topicAt } from "./support.ts";

const withOldTable = loadRecipe("withOldTable", { alreadyApplied }) as (
  handler: MessageHandler,
) => MessageHandler;
const partitions = [0, 1, 2, 3];

test("one route shares two topics with an old kafkajs replica that leads the group, and gives them back", async (t) => {
  const payments = await testTopic(t, { numPartitions: partitions.length });
  if (payments === undefined) return;
  const { brokers, groupId, client, admin } = payments;
  const both = [payments, await topicAt(t, brokers, { numPartitions: partitions.length })];
  const { pool, schema } = await inboxDatabase(t);
  await pool.query(`create table processed_messages (message_id text primary key);
    create table applied (id text, topic text, is_new boolean)`);

  const expected: string[] = [];
  /** Sends a record to each partition, and its duplicate to the next partition. */
  async function round(name: string) {
    for (const { topic, publish } of both)
      for (const partition of partitions) {
        const id = `${topic}/${name}/${partition}`;
        expected.push(`${id} ${topic}`);
        await publish([partition, (partition + 1) % 4].map((to) => ({ id, value: "{}", partition: to })));
      }
    // A duplicate can hide an unread partition, so wait for the offsets.
    const end = expected.length / partitions.length;
    await until(
      () => admin.fetchOffsets({ groupId, topics: both.map(({ topic }) => topic) }),
      (topics) => topics.every((one) => one.partitions.every(({ offset }) => Number(offset) === end)),
    );
  }
  const members = (count: number) =>
    until(async () => {
      const [group] = (await admin.describeGroups([groupId])).groups;
      return group?.state === "Stable" && group.members.length === count;
    });

  const old = client.consumer({ groupId, maxWaitTimeInMs: 200, heartbeatInterval: 500 });
  onTestEnd(t, () => old.disconnect());
  await old.connect();
  await old.subscribe({ topics: both.map(({ topic }) => topic), fromBeginning: true });
  const apply = `with fresh as (insert into processed_messages values ($1) on conflict do nothing returning message_id)
    insert into applied select message_id, $2, false from fresh`;
  await old.run({
    eachMessage: async ({ topic, message }) =>
      void (await pool.query(apply, [message.headers!["message-id"]!.toString(), topic])),
  });
  await round("before");

  const text = recipeText("allTopics")
    .replace("process.env.KAFKA_BROKER!", JSON.stringify(brokers[0]))
    .replace('"accounting"', JSON.stringify(groupId));
  const allTopics = loadRecipe("allTopics", { Kafka, formats, kafka, kafkajs }, text) as (
    handlers: Record<string, MessageHandler>,
  ) => RouteDefinition;
  const handlerOf = (topic: string) =>
    withOldTable(({ id }, { tx }) => tx.query("insert into applied values ($1, $2, true)", [id, topic]));
  const events = allTopics(Object.fromEntries(both.map(({ topic }) => [topic, handlerOf(topic)])));
  const { logger } = keepLog();
  const consumer = defineConsumer({ name: "accounting", pool, schema, logger, routes: { events } });
  const service = await consumer.start({ port: false, signals: false });
  onTestEnd(t, () => service.stop());
  await members(2);
  await round("during");
  await service.stop();
  await members(1);
  await round("after");

  const { rows } = await pool.query<{ id: string; topic: string; is_new: boolean }>("table applied");
  assert.deepEqual(rows.map(({ id, topic }) => `${id} ${topic}`).sort(), expected.sort());
  assert.ok(rows.some(({ is_new }) => is_new));
});
