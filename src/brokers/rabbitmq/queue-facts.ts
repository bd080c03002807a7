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

/** Returns what the user should know before messages are taken from this queue. `version` is the broker's. */
export function queueWarnings(
  facts: QueueFacts,
  handlerTimeoutMs: number,
  version: string | undefined,
): readonly string[] {
  const warnings: string[] = [];
  if (facts.type === undefined) {
    warnings.push(
      "It is not known whether the broker drops messages of this queue. AMQP does not tell the type of a queue, its delivery " +
        "limit or its dead-letter exchange. By default, RabbitMQ 4 drops a message of a quorum queue after 20 returns, even if " +
        "it was only prefetched. Set the option management to have this checked, or queueFacts if you know the answer.",
    );
  }
  const limit = deliveryLimitOf(facts, version);
  const isDropped = facts.deadLetterExchange === undefined || facts.deadLetterExchange === "none";
  if (limit !== undefined && isDropped) {
    warnings.push(
      `The broker will DROP messages. This quorum queue has a delivery limit of ${limit} and no dead-letter exchange, and each ` +
        "lost connection counts as a delivery of every prefetched message. Set a dead-letter exchange or a higher delivery limit " +
        "with a policy, or run the inbox in store-first mode.",
    );
  }
  const timeoutMs = facts.acknowledgementTimeoutMs ?? defaultAcknowledgementTimeoutMs;
  if (handlerTimeoutMs >= timeoutMs) {
    warnings.push(
      `A handler may take ${handlerTimeoutMs} ms, but after ${timeoutMs} ms without an acknowledgement the broker closes the ` +
        "channel and delivers the message again, while the handler still runs. Lower handlerTimeoutMs, raise the broker's " +
        "consumer_timeout, or run the inbox in store-first mode.",
    );
  }
  return warnings;
}

/** Whether a message that was returned so often is far from the queue's delivery limit. An unknown limit is taken to be the default. */
export function isFarFromLimit(
  { deliveryLimit = defaultDeliveryLimit }: QueueFacts,
  returns: number,
): boolean {
  return deliveryLimit === "unlimited" || deliveryLimit < 0 || returns < deliveryLimit / 2;
}

/** Returns after how many returns the broker removes a message, or `undefined` if there is no limit. */
function deliveryLimitOf(
  { type, deliveryLimit }: QueueFacts,
  version: string | undefined,
): number | undefined {
  if (type !== "quorum" || deliveryLimit === "unlimited") return undefined;
  if (deliveryLimit !== undefined) return deliveryLimit < 0 ? undefined : deliveryLimit;
  return Number.parseInt(version ?? "", 10) >= 4 ? defaultDeliveryLimit : undefined;
}
