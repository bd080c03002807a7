import assert from "node:assert/strict";
import test, { describe, type TestContext } from "node:test";
import { Kafka, logLevel, PartitionAssigners } from "kafkajs";
import { kafkajs, type KafkaClient, type KafkaSource } from "../../../src/kafka.ts";
import { createAdmin } from "../../../src/index.ts";
import { recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { until } from "../../support/wait.ts";
import { connectKafka } from "./connect.ts";
import {
  clients,
  drive,
  eventually,
  identity,
  idOf,
  quickKafka,
  testTopic,
  topicAt,
  type TestTopic,
} from "./support.ts";

// Every record of a subscribed topic is read, or reported.

const fill = (at: TestTopic, partitions: readonly number[]) =>
  at.publish(partitions.map((partition, i) => ({ id: `${partition}-${i}`, partition })));
const owns = (source: KafkaSource, count: number) =>
  until(() => source.progress().partitions.length === count);

async function twoTopics(t: TestContext) {
  const payments = await testTopic(t, { numPartitions: 2 });
  if (payments === undefined) return undefined;
  const refunds = await topicAt(t, payments.brokers, { numPartitions: 2 });
  const source = (client: KafkaClient, { topic }: TestTopic) =>
    quickKafka({ client, topics: [topic], groupId: payments.groupId, identity });
  return { payments, refunds, source };
}

/** Adds a third partition, with a record whose id is "added". */
async function addPartitionWithRecord(t: TestContext, at: TestTopic) {
  await at.admin.createPartitions({ topicPartitions: [{ topic: at.topic, count: 3 }] });
  await until(async () => (await at.admin.fetchTopicOffsets(at.topic).catch(() => [])).length === 3);
  const { producer } = await connectKafka(t, "later", at.brokers);
  const record = { partition: 2, value: "{}", headers: { "message-id": "added" } };
  await producer.send({ topic: at.topic, messages: [record] });
}

/** Shares out partitions as releases before 0.4.0 do. */
const formerClient = ({ brokers }: TestTopic) =>
  kafkajs(
    Kafka,
    { brokers, logLevel: logLevel.NOTHING },
    { consumer: { heartbeatInterval: 1_000, partitionAssigners: [PartitionAssigners.roundRobin] } },
  );

describe("the whole group", { concurrency: 4 }, () => {
  for (const [name, makeClient] of Object.entries(clients)) {
    for (const eager of name === "kafkajs" ? [true] : [true, false])
      test(`${name}, ${eager ? "eager" : "cooperative"}: members with different topics get all their records, also those of added partitions`, async (t) => {
        const both = await twoTopics(t);
        const client = both && (await makeClient(t, { ...both.payments, eager }));
        if (both === undefined || client === undefined) return;
        const leader = await drive(t, both.source(client, both.payments));
        await owns(leader.source, 2);
        const follower = await drive(t, both.source(client, both.refunds));
        for (const member of [leader, follower]) member.ackAll();
        for (const at of [both.payments, both.refunds]) await fill(at, [0, 1]);
        for (const member of [leader, follower])
          assert.deepEqual((await member.take(2)).map(idOf).sort(), ["0-0", "1-1"]);

        // One at a time, because any rebalance finds all new partitions.
        for (const [at, member] of [
          [both.refunds, follower],
          [both.payments, leader],
        ] as const) {
          await member.source.backlog!();
          await addPartitionWithRecord(t, at);
          // A run asks for the backlog regularly.
          await until(
            async () => (await member.source.backlog!(), member.delivered.map(idOf).includes("added")),
          );
        }
      });

    test(`${name}: the backlog names every partition, also those of other members`, async (t) => {
      const at = await testTopic(t, { numPartitions: 2 });
      const client = at && (await makeClient(t, at));
      if (at === undefined || client === undefined) return;
      const make = () => drive(t, quickKafka({ client, topics: [at.topic], groupId: at.groupId, identity }));
      const [first, second] = [await make(), await make()];
      await until(() => [first, second].every(({ source }) => source.progress().partitions.length === 1));
      await fill(at, [0, 0, 0, 1, 1, 1]);
      await Promise.all([first.take(3), second.take(3)]);
      const mine = first.source.progress().partitions[0]!.partition;
      const seen = async () => {
        const parts = (await first.source.backlog!())!;
        return [mine, 1 - mine].map((n) => parts.find((part) => part.name === `${at.topic}/${n}`)!);
      };
      assert.deepEqual(
        (await seen()).map(({ messages, isBeingRead }) => [messages, isBeingRead]),
        [
          [3, true],
          [3, false],
        ],
      );
      second.ackAll();
      const [own, other] = await until(seen, ([, other]) => other!.messages === 0);
      assert.deepEqual([own!.messages, other!.position], [3, "3"]);
    });
  }

  test("confluent: an added partition is also read if it is found while partitions are being taken away", async (t) => {
    const both = await twoTopics(t);
    const client = both && (await clients["confluent"]!(t, { ...both.payments, eager: true }));
    if (both === undefined || client === undefined) return;
    const { refunds, payments } = both;
    await owns((await drive(t, both.source(client, payments))).source, 2);
    const options = { client, topics: [refunds.topic], groupId: payments.groupId, identity };
    const follower = await drive(t, quickKafka(options, { revokeTimeoutMs: 3_000 }));
    // The client gives its partitions up when it sees the topic grow. That waits for this record, which stays in hand.
    await fill(refunds, [0]);
    await follower.take(1);
    await follower.source.backlog!();
    await addPartitionWithRecord(t, refunds);
    const isRead = async () => (
      await follower.source.backlog!(),
      follower.delivered.map(idOf).includes("added")
    );
    assert.ok(await eventually(isRead, Boolean));
  });

  test("kafkajs: a member of an older release gets its topic from a newer leader", async (t) => {
    const both = await twoTopics(t);
    if (both === undefined) return;
    const leader = await drive(t, both.source((await clients["kafkajs"]!(t, both.payments))!, both.payments));
    await owns(leader.source, 2);
    const former = await drive(t, both.source(formerClient(both.refunds), both.refunds));
    await fill(both.refunds, [0, 1]);
    assert.deepEqual((await former.take(2)).map(idOf).sort(), ["0-0", "1-1"]);
  });

  test("kafkajs: a topic that an older leader gives to nobody is reported, and is read once that leader has left", async (t) => {
    const both = await twoTopics(t);
    if (both === undefined) return;
    const former = await drive(t, both.source(formerClient(both.payments), both.payments));
    await owns(former.source, 2);
    const { inbox, store, effects } = await testInbox(t, { limits: { progressEveryMs: 500 } });
    const client = (await clients["kafkajs"]!(t, both.refunds))!;
    const run = inbox.run(both.source(client, both.refunds), recordEffect);
    onTestEnd(t, () => run.stop().then(() => undefined));
    await owns(former.source, 1);
    await fill(both.refunds, [0, 1, 1]);
    const stuck = () => createAdmin({ store }).stuck({ afterMs: 1_000 });
    const [found] = await until(stuck, ([one]) => one?.count === 3);
    assert.deepEqual(found!.parts!.toSorted(), [`${both.refunds.topic}/0`, `${both.refunds.topic}/1`]);
    await former.source.close();
    await until(async () => Object.keys(await effects()).length === 3);
    await until(stuck, (all) => all.length === 0);
  });
});
