import { errorToLog } from "../../message/error-text.ts";
import { describeQueue, type Management, type QueueDescription } from "./management.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";

/**
 * Settings of the queue that decide whether the broker drops messages. AMQP does not tell them. Without `type` and
 * `expires`, the source learns them through harmless requests, which the broker refuses and logs as
 * `PRECONDITION_FAILED`. Without the `configure` permission, it cannot learn the expiry, and warns at each pause.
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

/** Combines what the management API says about the queue with what the user says, which wins. */
export async function findQueueFacts(
  queue: string,
  { management, queueFacts }: Pick<RabbitmqSettings, "management" | "queueFacts">,
  warn: (text: string, cause?: unknown) => void,
): Promise<QueueFacts> {
  if (management === undefined) return queueFacts;
  try {
    const known = Object.entries(queueFacts).filter(([, value]) => value !== undefined);
    return { ...(await askQueueFacts(management, queue)), ...Object.fromEntries(known) };
  } catch (error) {
    warn(`The management API could not be asked about ${queue}: ${errorToLog(error)}`, error);
    return queueFacts;
  }
}

/** Asks the management API for the facts of a queue. */
export async function askQueueFacts(management: Management, queue: string): Promise<QueueFacts> {
  const description = await describeQueue(management, queue);
  const { type, settings, smallest } = description;
  const exchange = settings("dead-letter-exchange").find((value) => typeof value === "string");
  return {
    type,
    deliveryLimit: limitInForce(description),
    deadLetterExchange: exchange ?? "none",
    acknowledgementTimeoutMs: smallest("consumer-timeout"),
    singleActiveConsumer: settings("single-active-consumer").includes(true),
    expires: smallest("expires") !== undefined,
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
export function dropRefusal(facts: QueueFacts, version: string | undefined): string | undefined {
  const hasDefaultLimit = Number.parseInt(version ?? "", 10) >= 4;
  const {
    type,
    deliveryLimit: limit = hasDefaultLimit ? defaultDeliveryLimit : -1,
    deadLetterExchange = "none",
  } = facts;
  if (type === "classic" || limit === "unlimited" || limit < 0 || deadLetterExchange !== "none")
    return undefined;
  const advice =
    type === undefined
      ? 'AMQP does not tell whether this is such a queue. Give the source management, or say what you know, such as queueFacts: { type: "classic" }.'
      : 'Give the queue a dead-letter exchange, or a policy with a delivery-limit of -1. Without management, state that too, as in queueFacts: { type: "quorum", deliveryLimit: "unlimited" }.';
  return (
    `A quorum queue without a dead-letter exchange drops a message after ${limit} deliveries, and each lost connection counts as a ` +
    `delivery of every prefetched message. ${advice} To accept the loss, add this to the source: allowDrops: true.`
  );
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
