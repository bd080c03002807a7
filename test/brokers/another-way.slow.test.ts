import assert from "node:assert/strict";
import { test } from "node:test";
import { formats } from "../../src/index.ts";
import { kafka } from "../../src/kafka.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import type { Source } from "../../src/inbox/source.ts";
import { recordEffect, testInbox, type TestInbox } from "../inbox/support.ts";
import { until } from "../support/wait.ts";
import { clients, identity, testTopic, topicAt } from "./kafka/support.ts";
import { clientOf, queueAt, testQueue } from "./rabbitmq/support.ts";

/** Runs one source until one message of it has an outcome, and returns that. */
async function outcomeOf({ inbox }: TestInbox, source: Source): Promise<string | undefined> {
  const run = inbox.run(source, recordEffect);
  const outcome = (): string | undefined =>
    Object.entries(run.stats().outcomes).find(([, count]) => count > 0)?.[0];
  await until(outcome);
  await run.stop();
  return outcome();
}

test("Kafka: the same event through a renamed topic and a retry topic is a duplicate", async (t) => {
  const first = await testTopic(t);
  if (first === undefined) return;
  const client = (await clients["kafkajs"]!(t, first))!;
  const own = await testInbox(t);
  const outcomes: (string | undefined)[] = [];
  for (const at of [first, await topicAt(t, first.brokers), await topicAt(t, first.brokers)]) {
    await at.publish([{ id: "payment-1" }]);
    const source = kafka({ client, topics: [at.topic], groupId: at.groupId, identity });
    outcomes.push(await outcomeOf(own, source));
  }
  assert.deepEqual(outcomes, ["applied", "duplicate", "duplicate"]);
  assert.deepEqual(await own.effects(), { "payment-1": 1 });
});

test("RabbitMQ: an event that comes again from the dead-letter queue is a duplicate", async (t) => {
  const dead = await testQueue(t);
  if (dead === undefined) return;
  const at = await queueAt(t, dead, {
    "x-dead-letter-exchange": "",
    "x-dead-letter-routing-key": dead.queue,
  });
  const own = await testInbox(t);
  const sourceOf = (queue: string): Source =>
    rabbitmq({ client: clientOf(at.url), queue, identity: formats.rabbitmq({ producer: "shop" }) });
  await at.publish("{}", { messageId: "payment-1" });
  assert.equal(await outcomeOf(own, sourceOf(at.queue)), "applied");

  await at.publish("{}", { messageId: "payment-1" });
  const copy = await at.admin.get(at.queue);
  assert.ok(copy !== false);
  at.admin.nack(copy, false, false);
  assert.equal(await outcomeOf(own, sourceOf(dead.queue)), "duplicate");
  assert.deepEqual(await own.effects(), { "payment-1": 1 });
});
