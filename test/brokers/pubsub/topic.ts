import { v1, type protos } from "@google-cloud/pubsub";
import { chunksOf } from "../../../src/util/in-parallel.ts";
import { localPubsub } from "../../support/pubsub-client.ts";

export type SubscriptionSettings = protos.google.pubsub.v1.ISubscription;
export type Published = protos.google.pubsub.v1.IPubsubMessage;

/** Creates a topic and a subscription, both with this name, on a server on this machine. */
export async function createTopic(apiEndpoint: string, name: string, settings: SubscriptionSettings = {}) {
  const client = localPubsub(apiEndpoint);
  const config = (await client.getClientConfig()) as ConstructorParameters<typeof v1.PublisherClient>[0];
  const [publisher, subscriber] = [new v1.PublisherClient(config), new v1.SubscriberClient(config)];
  const [topic, subscription] = [`projects/test/topics/${name}`, `projects/test/subscriptions/${name}`];
  await publisher.createTopic({ name: topic });
  await subscriber.createSubscription({ name: subscription, topic, ackDeadlineSeconds: 10, ...settings });
  return {
    ...{ name, client, topic, subscription, subscriber },
    async publish(messages: readonly Published[]): Promise<void> {
      for (const list of Map.groupBy(messages, ({ orderingKey }) => orderingKey).values())
        for (const chunk of chunksOf(list, 1_000))
          await publisher.publish({ topic, messages: chunk }, { isBundling: false });
    },
    async remove(): Promise<void> {
      // A test may have deleted the subscription.
      await subscriber.deleteSubscription({ subscription }).catch(() => undefined);
      await publisher.deleteTopic({ topic });
      await Promise.all([publisher.close(), subscriber.close()]);
    },
  };
}

/** How many messages of a topic nobody has acknowledged. */
export const unacknowledged = async (countUrl: string, topic: string): Promise<number> =>
  Number(await (await fetch(`${countUrl}?topic=${topic}`)).text());
