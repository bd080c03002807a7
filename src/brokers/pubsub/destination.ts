import { again, isSent, refused, sent, type Answer } from "../../relay/answer.ts";
import type { PlainOption } from "../../relay/cloud-event.ts";
import { destinationRules, repeatableAnyTime } from "../../relay/destination-rules.ts";
import { sendsKeyAs } from "../../message/key-forms.ts";
import type { DeliveryOptions, Destination } from "../../relay/destination.ts";
import type { Effect } from "../../relay/effect.ts";
import { fitTrace } from "../../relay/fit-trace.ts";
import { inParallel } from "../../util/in-parallel.ts";
import { aFlag, anything, checkOptions } from "../../util/options/option-rules.ts";
import { connectPublisher, disconnect, type Publisher } from "./connect.ts";
import { checkResource, type PubsubClient } from "./pubsub-client.ts";
import { failureText, hasStatus, isWrongSetup } from "./grpc-status.ts";
import { outgoingMessage, type OutgoingMessage } from "./outgoing-message.ts";
import { once } from "./subscription-api.ts";

/** The options of `pubsubDestination`. */
export interface PubsubDestinationOptions extends PlainOption, DeliveryOptions {
  /** `new PubSub()` of `@google-cloud/pubsub`. If the order of a key matters, give it the `apiEndpoint` of one region. */
  readonly client: PubsubClient;
  /** An existing topic, such as `orders` or `projects/shop/topics/orders`. */
  readonly topic: string;
}

interface Item extends OutgoingMessage {
  readonly effect: Effect;
}

/** One call of `deliverBatch`. */
interface Batch extends PlainOption {
  readonly publisher: Publisher;
  readonly answers: Map<Effect, Answer>;
  readonly signal: AbortSignal;
  readonly timeoutMs: number;
}

const maxRequests = 64;
const maxRequestMessages = 1_000;
const maxRequestBytes = 9_000_000;

/**
 * Publishes effects to a topic of Google Pub/Sub as CloudEvents. The key of an effect is its ordering key. After a failure, no
 * later effect with this key is published before the failed one. Throws `invalid-option`.
 *
 * @remarks
 * The effect's headers become attributes, except `id` and names that begin with `goog`, a prefix that Pub/Sub reserves.
 * An effect goes to quarantine if it has more than 10 MB, more than 100 attributes, or an attribute of more than 1,024
 * bytes.
 *
 * With `plain`, the ordering key is still sent. Pub/Sub's own message id changes when the relay sends an effect again.
 */
export function pubsubDestination(options: PubsubDestinationOptions): Destination {
  checkOptions("pubsubDestination: ", options, {
    ...destinationRules,
    client: anything,
    topic: anything,
    plain: aFlag,
  });
  const { client, topic, plain = false, timeoutMs = 30_000 } = options;
  checkResource(client, "topic", topic);
  let connecting: Promise<Publisher> | undefined;

  return {
    ...repeatableAnyTime(options),
    ...sendsKeyAs(() => (options.plain === true ? "none" : "pubsub")),
    async deliverBatch(effects, { signal }) {
      let publisher: Publisher;
      try {
        publisher = await (connecting ??= connectPublisher(client, topic));
      } catch (error) {
        connecting = undefined;
        return effects.map(() => again(error, { fault: "destination" }));
      }
      const batch: Batch = { publisher, answers: new Map(), signal, timeoutMs, plain };
      // All messages of one request must have the same ordering key.
      const byKey = Map.groupBy(effects, ({ key }) => key);
      await inParallel([...byKey.values()], maxRequests, (list) => publishInOrder(batch, list));
      return effects.map((effect) => batch.answers.get(effect));
    },
    async close() {
      const publisher = await connecting?.catch(() => undefined);
      connecting = undefined;
      if (publisher !== undefined) await disconnect(publisher);
    },
  };
}

/** Publishes the effects of one key up to the first that fails, or all effects without a key. */
async function publishInOrder(batch: Batch, effects: readonly Effect[]): Promise<void> {
  let request: Item[] = [];
  let bytes = 0;
  const flush = async (): Promise<boolean> => {
    const items = request;
    [request, bytes] = [[], 0];
    return items.length === 0 || publish(batch, items);
  };
  for (const effect of effects) {
    let item: Item;
    try {
      item = { ...fitTrace(effect, (one) => outgoingMessage(one, batch)), effect };
    } catch (error) {
      if (effect.key !== undefined && !(await flush())) return;
      batch.answers.set(effect, refused(error));
      if (effect.key === undefined) continue;
      return;
    }
    const isFull = request.length === maxRequestMessages || bytes + item.bytes > maxRequestBytes;
    if (isFull && !(await flush())) return;
    request.push(item);
    bytes += item.bytes;
  }
  await flush();
}

/** Sends one request, which Pub/Sub takes whole or not at all. Resolves with whether later requests may follow. */
async function publish(batch: Batch, items: readonly Item[]): Promise<boolean> {
  const { publisher, answers, signal, timeoutMs } = batch;
  // The relay has given up on this call, and may be sending these effects again.
  if (signal.aborted) return false;
  let answerOf: (index: number) => Answer;
  try {
    const request = { topic: publisher.name, messages: items.map(({ message }) => message) };
    // Only the relay repeats a request. If the client did, a refusal would not prove that nothing was published.
    const [{ messageIds }] = await publisher.service.publish(request, {
      ...once(timeoutMs),
      isBundling: false,
    });
    answerOf = (index) => sent({ messageId: messageIds?.[index] });
  } catch (cause) {
    if (hasStatus(cause, "INVALID_ARGUMENT") && items.length > 1) {
      // Alone, each message shows whether it is the wrong one.
      for (const item of items) if (!(await publish(batch, [item]))) return false;
      return true;
    }
    answerOf = () => failure(publisher.name, cause);
  }
  for (const [index, { effect }] of items.entries()) answers.set(effect, answerOf(index));
  const { effect } = items[0]!;
  return effect.key === undefined || isSent(answers.get(effect)!);
}

function failure(topic: string, cause: unknown): Answer {
  const error = new Error(`Cannot publish to ${topic}: ${failureText(cause, "pubsub.topics.publish")}.`);
  if (hasStatus(cause, "INVALID_ARGUMENT")) return refused(error);
  const isTurnedAway = isWrongSetup(cause) || hasStatus(cause, "RESOURCE_EXHAUSTED");
  return again(error, { fault: "destination", ambiguous: !isTurnedAway });
}
