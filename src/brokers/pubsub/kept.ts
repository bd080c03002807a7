import { InboxError, invalidOption } from "../../errors.ts";
import type { BrokerFacts, DeadLetterFacts } from "../broker-facts.ts";
import { connectPublisher, connectSubscriber, disconnect } from "./connect.ts";
import { checkResource, type PubsubClient } from "./pubsub-client.ts";
import { failureText } from "./grpc-status.ts";
import { millisecondsIn, readSubscription, type Subscriber, type Subscription } from "./subscription-api.ts";
import { factsOf, nameOf } from "./subscription-facts.ts";

/**
 * Asks Pub/Sub how long a subscription, its topic and its dead-letter topic keep messages. Needs `roles/pubsub.viewer` on the
 * subscription, and on the dead-letter topic and its subscriptions. Rejects with `source-failed` if Pub/Sub does not say.
 */
export async function askPubsub(client: PubsubClient, subscription: string): Promise<BrokerFacts> {
  checkResource(client, "subscription", subscription);
  const subscriber = await connectSubscriber(client, subscription);
  try {
    const settings = await ask(subscriber.name, readSubscription(subscriber));
    const topic = settings.deadLetterPolicy?.deadLetterTopic;
    return {
      ...factsOf(settings),
      deadLetter: topic ? await deadLetterOf(client, subscriber, topic) : undefined,
    };
  } finally {
    await disconnect(subscriber);
  }
}

/** Throws `invalid-option` if nothing keeps the subscription's dead letters. An account that may not ask passes. */
export async function refuseLostDeadLetters(
  client: PubsubClient,
  subscriber: Subscriber,
  subscription: Subscription | undefined,
): Promise<void> {
  const topic = subscription?.deadLetterPolicy?.deadLetterTopic;
  if (!topic || (await deadLetterOf(client, subscriber, topic).catch(() => undefined))?.retentionMs !== 0)
    return;
  throw invalidOption(
    `${subscriber.name} may lose messages. Its dead-letter topic ${topic} has no subscription, and each pause or restart can count as a ` +
      "delivery. Create a subscription for that topic. To accept the loss, add this to the source: allowDrops: true.",
  );
}

/** A dead letter is published anew. It is kept as long as the topic or any of its subscriptions keeps it. */
async function deadLetterOf(
  client: PubsubClient,
  subscriber: Subscriber,
  topic: string,
): Promise<DeadLetterFacts> {
  const publisher = await connectPublisher(client, topic);
  try {
    const [{ messageRetentionDuration }] = await ask(topic, publisher.service.getTopic({ topic }));
    const [names] = await ask(topic, publisher.service.listTopicSubscriptions({ topic }));
    const all = await Promise.all(names.map((name) => ask(name, readSubscription({ ...subscriber, name }))));
    const times = all.map((one) => factsOf(one).retentionMs);
    const retentionMs = Math.max(millisecondsIn(messageRetentionDuration) ?? 0, ...times);
    return { name: nameOf(topic), retentionMs, startsAnew: true };
  } finally {
    await disconnect(publisher);
  }
}

const ask = <Answer>(name: string, call: Promise<Answer>): Promise<Answer> =>
  call.catch((cause: unknown) => {
    const text = `Cannot read the settings of ${name}: ${failureText(cause, "roles/pubsub.viewer")}.`;
    throw new InboxError("source-failed", text, { cause });
  });
