import { InboxError } from "../../errors.ts";
import type { Intake, Source } from "../../inbox/source.ts";
import { failedAs } from "../../inbox/start-failure.ts";
import { createItemReader } from "../../message/formats/read-items.ts";
import { aFlag, anything, checkOptions } from "../../util/options/option-rules.ts";
import { routeRules, type RouteOptions } from "../source-rules.ts";
import { connectSubscriber, disconnect } from "./connect.ts";
import { checkResource, type PubsubClient } from "./pubsub-client.ts";
import { failureText, hasStatus, isUnreachable } from "./grpc-status.ts";
import { refuseLostDeadLetters } from "./kept.ts";
import { pubsubFormat } from "./pubsub-format.ts";
import { PubsubSession } from "./pubsub-session.ts";
import { readSubscription, type Subscriber, type Subscription } from "./subscription-api.ts";
import { factsOf } from "./subscription-facts.ts";

/** The options of `pubsub`. */
export interface PubsubOptions extends RouteOptions {
  /** `new PubSub()` of `@google-cloud/pubsub`. The source opens and closes its own connection with this client's settings. */
  readonly client: PubsubClient;
  /** An existing pull subscription, such as `orders` or `projects/shop/subscriptions/orders`. The source does not create or change anything. */
  readonly subscription: string;
  /** Whether to read a subscription whose dead-letter topic has no subscription, and so drops messages. Default false: the source refuses to start. */
  readonly allowDrops?: boolean | undefined;
}

/** The source of a Pub/Sub subscription. */
export interface PubsubSource extends Source {
  /** Returns how many messages are in flight, and counts the parts of deliveries that are not messages, by reason. */
  progress(): { readonly unsettled: number; readonly ignored: Readonly<Record<string, number>> };
}

// Pub/Sub counts deliveries, not attempts: each restart, pause and lost answer is one.
const fewDeliveries = 10;

const noAnswer = "Pub/Sub did not answer within 10 seconds. Check the network and the client's apiEndpoint";

/**
 * Takes messages from a pull subscription of Google Pub/Sub. Throws `invalid-option`. The run ends with `missing-package` without
 * `@google-cloud/pubsub`, and with `source-failed` if the subscription does not exist, cannot be reached, or may not be read.
 *
 * @remarks
 * Once it has started, the source retries a missing subscription or role for a
 * minute, and network errors forever. Without `roles/pubsub.viewer` it works, but warns that it cannot check the
 * subscription's settings.
 *
 * The source uses the `Pull` call, not a stream. So replicas share a backlog, and the client's `flowControl` has no
 * effect.
 *
 * After a pause, a restart or a crash, Pub/Sub delivers the unacknowledged messages again. Google's documentation
 * promises their original order for each ordering key, and the inbox relies on that.
 *
 * Pub/Sub's "exactly-once delivery" does not replace the inbox: a process can still die between its commit and its
 * acknowledgement.
 */
export function pubsub(options: PubsubOptions): PubsubSource {
  checkOptions("pubsub: ", options, {
    ...routeRules,
    client: anything,
    subscription: anything,
    allowDrops: aFlag,
  });
  const { client, tenant } = options;
  const channel = checkResource(client, "subscription", options.subscription);
  const format = pubsubFormat(options.identity);
  const items = createItemReader(format);
  let subscriber: Subscriber | undefined;
  let session: PubsubSession | undefined;

  async function close(): Promise<void> {
    await session?.close();
    if (subscriber !== undefined) await disconnect(subscriber);
  }

  return {
    name: `pubsub:${channel}`,
    format,
    tenant,
    async start(intake) {
      subscriber = await connectSubscriber(client, options.subscription);
      try {
        const subscription = await findSubscription(subscriber, intake);
        if (options.allowDrops !== true) await refuseLostDeadLetters(client, subscriber, subscription);
        if (subscription !== undefined) intake.kept?.([factsOf(subscription)]);
        session = new PubsubSession({ subscriber, subscription, channel, tenant, items, intake });
        session.resume();
      } catch (error) {
        await close();
        throw error;
      }
    },
    settle: async (settlements) => session?.settle(settlements),
    pause: async () => session?.pause(),
    resume: async () => session?.resume(),
    stop: async () => session?.stop(),
    extend: async () => session?.extend(),
    close,
    progress: () => ({ unsettled: session?.count ?? 0, ignored: items.ignored() }),
  };
}

/** Asks for the subscription's settings, and warns of those that do harm. They are unknown if this account may not ask. */
async function findSubscription(subscriber: Subscriber, { warn }: Intake): Promise<Subscription | undefined> {
  const permission = "pubsub.subscriptions.get";
  let subscription: Subscription;
  try {
    subscription = await readSubscription(subscriber);
  } catch (cause) {
    if (!hasStatus(cause, "PERMISSION_DENIED")) {
      const isSilent = hasStatus(cause, "DEADLINE_EXCEEDED");
      const text = `Cannot pull from ${subscriber.name}: ${isSilent ? noAnswer : failureText(cause, permission)}.`;
      const kind = isSilent ? "silent" : isUnreachable(cause) ? "unreachable" : "refused";
      throw failedAs(kind, new InboxError("source-failed", text, { cause }));
    }
    warn(
      `This account lacks ${permission}, so the source cannot check the subscription's retention, ordering and dead-letter ` +
        "policy. Give it roles/pubsub.viewer on the subscription.",
    );
    return undefined;
  }
  if (subscription.pushConfig?.pushEndpoint) {
    const text = `${subscriber.name} is a push subscription. Receive its messages with pubsubPush, or name a pull subscription.`;
    throw new InboxError("source-failed", text);
  }
  const { deadLetterTopic, maxDeliveryAttempts } = subscription.deadLetterPolicy ?? {};
  // 0 stands for the default.
  const deliveries = maxDeliveryAttempts || 5;
  if (deadLetterTopic && deliveries < fewDeliveries) {
    warn(
      `Pub/Sub forwards a message to the dead-letter topic after ${deliveries} deliveries, and each restart or pause can count as ` +
        `one, so messages may end there without a single attempt. Set --max-delivery-attempts to ${fewDeliveries} or more. The ` +
        "inbox itself keeps failed messages in quarantine.",
    );
  }
  return subscription;
}
