import { randomUUID } from "node:crypto";
import type { TestContext } from "node:test";
import { formats } from "../../../src/index.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { service } from "../../support/services/service.ts";
import { createTopic, unacknowledged, type Published, type SubscriptionSettings } from "./topic.ts";

/** A topic with one subscription. A name with `deny-Pull` refuses that method. `undefined`: the test was skipped. */
export async function testTopic(t: TestContext, settings: SubscriptionSettings = {}, prefix = "test") {
  const facts = await service(t, "pubsub");
  if (facts === undefined) return undefined;
  const topic = await createTopic(facts.apiEndpoint, `${prefix}-${randomUUID()}`, settings);
  onTestEnd(t, () => topic.remove());
  return {
    ...topic,
    facts,
    /** For a program that makes its own client. */
    env: {
      PUBSUB_EMULATOR_HOST: facts.apiEndpoint,
      PUBSUB_PROJECT_ID: "test",
      GCLOUD_PROJECT: "test",
      METADATA_SERVER_DETECTION: "none",
    },
    unacknowledged: () => unacknowledged(facts.countUrl, topic.topic),
  };
}

/** Finds the id that `payment` sets. */
export const byAttribute = formats.header({ idHeader: "id", producer: "shop" });

/** A payment of 5 to the account `a`, with its id in the attribute `id`. */
export const payment = (id: string, orderingKey = ""): Published => ({
  data: Buffer.from('{"account":"a","amount":5}'),
  attributes: { id },
  orderingKey,
});
