import assert from "node:assert/strict";
import { test } from "node:test";
import { pubsub } from "../../../src/pubsub.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testIntake } from "../../support/intake.ts";
import { byAttribute, testTopic } from "./support.ts";

test("a dead-letter topic without a subscription needs allowDrops", async (t) => {
  const dead = await testTopic(t);
  if (dead === undefined) return;
  const deadLetterPolicy = { deadLetterTopic: dead.topic, maxDeliveryAttempts: 20 };
  const { client, subscription } = (await testTopic(t, { deadLetterPolicy }))!;
  async function start(allowDrops?: true): Promise<void> {
    const source = pubsub({ client, subscription, identity: byAttribute, allowDrops });
    onTestEnd(t, () => source.close());
    await source.start(testIntake({ deliver: async () => undefined, end: () => undefined }));
  }
  await start();
  await dead.client.subscription(dead.subscription).delete();
  await assert.rejects(start(), { code: "invalid-option", message: /no subscription.*allowDrops: true/ });
  await start(true);
});
