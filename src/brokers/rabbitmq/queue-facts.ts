import { errorToLog } from "../../message/error-text.ts";
import { describeQueue, isDeadEnd, type QueueDescription } from "./management.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";

/**
 * Settings of the queue that decide whether the broker drops messages. They count only where neither the broker nor the management API
 * tells them. The source asks the broker for the type at the start, and for the expiry at a pause. The broker refuses these harmless requests, and logs
 * them as `PRECONDITION_FAILED`. Without the `configure` permission or `expires`, the source cannot learn the expiry, and warns at each pause.
 */
export interface QueueFacts {
  /** The queue's type. */
  readonly type?: "classic" | "quorum" | "stream" | undefined;
  /** How often a message of a quorum queue may return before the broker drops or dead-letters it; `"unlimited"` for no limit. */
  readonly deliveryLimit?: number | "unlimited" | undefined;
  /** Where the broker sends messages that it would otherwise drop; `"none"` for nowhere. */
  readonly deadLetterExchange?: string | undefined;
  /** How long the broker waits for an acknowledgement before it closes the channel, in milliseconds. Default 1,800,000. */
  readonly acknowledgementTimeoutMs?: number | undefined;
  /**
   * Whether the queue has the argument `x-single-active-consumer`. The source then keeps its prefetch constant: to change
   * it, it would have to subscribe again, and a standby consumer would take over. Default false.
   */
  readonly singleActiveConsumer?: boolean | undefined;
  /**
   * Whether the broker deletes the queue after a time without consumers, because of `x-expires` or a policy. On RabbitMQ 4, a paused
   * source then holds one message of a quorum queue, so that the queue stays. Default: true if the queue has `x-expires`.
   */
  readonly expires?: boolean | undefined;
}

export const defaultAcknowledgementTimeoutMs = 1_800_000;
// Of quorum queues, since RabbitMQ 4.0.
const defaultDeliveryLimit = 20;

/** Asks the management API for the facts of a queue. The stated facts fill its gaps. Resolves with `undefined` if there is no API, or it fails. */
export async function findQueueFacts(
  queue: string,
  { management, queueFacts }: Pick<RabbitmqSettings, "management" | "queueFacts">,
  warn: (text: string, cause?: unknown) => void,
): Promise<QueueFacts | undefined> {
  try {
    if (management === undefined) return undefined;
    const description = await describeQueue(management, queue);
    const facts = factsOf(description, queueFacts);
    const { type, deadLetterExchange: exchange = "none" } = facts;
    // With this strategy, the queue keeps a dead letter until it can be routed. The default exchange, "", has no bindings to list.
    const mayDrop =
      type === "quorum" && !description.settings("dead-letter-strategy").includes("at-least-once");
    const isUseless =
      mayDrop && exchange !== "none" && exchange !== "" && (await isDeadEnd(management, exchange));
    return isUseless ? { ...facts, deadLetterExchange: "none" } : facts;
  } catch (error) {
    warn(`The management API could not be asked about ${queue}: ${errorToLog(error)}`, error);
    return undefined;
  }
}

function factsOf(description: QueueDescription, stated: QueueFacts): QueueFacts {
  const { type, settings, smallest, reportsPolicy } = description;
  const exchange = settings("dead-letter-exchange").find((value) => typeof value === "string");
  const otherwise: QueueFacts = reportsPolicy ? { deadLetterExchange: "none", expires: false } : stated;
  return {
    type: type ?? stated.type,
    deliveryLimit: limitInForce(description) ?? otherwise.deliveryLimit,
    deadLetterExchange: exchange ?? otherwise.deadLetterExchange,
    acknowledgementTimeoutMs: smallest("consumer-timeout") ?? stated.acknowledgementTimeoutMs,
    singleActiveConsumer: settings("single-active-consumer").includes(true),
    // The reported policy may be a few seconds old, and a needless placeholder loses nothing.
    expires: smallest("expires") !== undefined || (stated.expires ?? otherwise.expires),
  };
}

/** A negative number means no limit, so it loses against any limit of the queue or its policy. */
function limitInForce({ deliveryLimit, settings }: QueueDescription): QueueFacts["deliveryLimit"] {
  if (deliveryLimit === "unlimited") return deliveryLimit;
  const given = typeof deliveryLimit === "number" ? [deliveryLimit] : settings("delivery-limit");
  const numbers = given.filter((value) => typeof value === "number");
  if (numbers.length === 0) return undefined;
  const limits = numbers.filter((value) => value >= 0);
  return limits.length === 0 ? "unlimited" : Math.min(...limits);
}

/** Says why the broker may drop messages of this queue, and what to add. `undefined` if it does not. `version` is the broker's. */
export function dropRefusal(facts: QueueFacts, version: string, isFromApi = false): string | undefined {
  const {
    type,
    deliveryLimit: limit = Number.parseInt(version, 10) >= 4 ? defaultDeliveryLimit : -1,
    deadLetterExchange = "none",
  } = facts;
  const keepsAll = limit === "unlimited" || limit < 0 || deadLetterExchange !== "none";
  if (type === "classic" || type === "stream" || keepsAll) return undefined;
  return (
    `A quorum queue without a dead-letter exchange drops a message after ${limit} deliveries, and each lost connection counts as a ` +
    `delivery of every prefetched message. ${adviceFor(facts, isFromApi)} To accept the loss, add this to the source: allowDrops: true.`
  );
}

function adviceFor({ type, deadLetterExchange }: QueueFacts, isFromApi: boolean): string {
  if (type === undefined)
    return 'The broker does not tell whether this is such a queue. Give the source management, or say what you know, such as queueFacts: { type: "classic" }.';
  const protect =
    "This is a quorum queue. Give it a dead-letter exchange to which a queue is bound, or a policy with a delivery-limit of -1.";
  const state = 'state what you did, as in queueFacts: { deliveryLimit: "unlimited" }.';
  if (!isFromApi) return `${protect} Then give the source management, or ${state}`;
  return deadLetterExchange === undefined
    ? `${protect} The management API has not reported its policy, because the broker's statistics are off or slow. So ${state}`
    : `${protect} The management API shows a new policy with the broker's next statistics.`;
}

/** Returns a warning if a handler may take longer than the broker waits. */
export function timeoutWarning(facts: QueueFacts, handlerTimeoutMs: number): string | undefined {
  const timeoutMs = facts.acknowledgementTimeoutMs ?? defaultAcknowledgementTimeoutMs;
  if (handlerTimeoutMs < timeoutMs) return undefined;
  return (
    `A handler may take ${handlerTimeoutMs} ms, but after ${timeoutMs} ms without an acknowledgement the broker closes the ` +
    "channel and delivers the message again, while the handler still runs. Lower handlerTimeoutMs, raise the broker's " +
    "consumer_timeout, or run the inbox in store-first mode."
  );
}

/** Whether a message that was returned so often is far from the queue's delivery limit. An unknown limit is taken to be the default. */
export function isFarFromLimit(
  { deliveryLimit = defaultDeliveryLimit }: QueueFacts,
  returns: number,
): boolean {
  return deliveryLimit === "unlimited" || deliveryLimit < 0 || returns < deliveryLimit / 2;
}
