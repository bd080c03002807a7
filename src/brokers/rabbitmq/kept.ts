import type { BrokerFacts, DeadLetterFacts } from "../broker-facts.ts";
import {
  aManagement,
  describeQueue,
  queuesBehind,
  type Management,
  type QueueDescription,
} from "./management.ts";
import { defaultAcknowledgementTimeoutMs } from "./queue-facts.ts";

/**
 * Asks RabbitMQ how long a queue and its dead-letter queues keep messages: their time to live, or the age limit of a stream.
 * Rejects with `source-failed` if the management API refuses.
 */
export async function askRabbitmq(management: Management, queue: string): Promise<BrokerFacts> {
  aManagement(management, "askRabbitmq: management");
  const description = await describeQueue(management, queue);
  return {
    name: `rabbitmq:${queue}`,
    kind: description.type === "stream" ? "log" : "queue",
    retentionMs: retentionOf(description),
    redeliverAfterMs: description.smallest("consumer-timeout") ?? defaultAcknowledgementTimeoutMs,
    deadLetter: await deadLetterOf(management, queue, description),
  };
}

async function deadLetterOf(
  management: Management,
  queue: string,
  description: QueueDescription,
): Promise<DeadLetterFacts | undefined> {
  const exchange = description.settings("dead-letter-exchange").find(isText);
  if (exchange === undefined) return undefined;
  const routingKey = description.settings("dead-letter-routing-key").find(isText);
  // The default exchange, "", routes to the queue that the routing key names.
  const names = exchange === "" ? [routingKey ?? queue] : await queuesBehind(management, exchange);
  // RabbitMQ drops dead letters that it can route nowhere.
  if (names.length === 0) return undefined;
  const descriptions = await Promise.all(names.map((name) => describeQueue(management, name)));
  return {
    name: `rabbitmq:${names.join(", ")}`,
    retentionMs: Math.max(...descriptions.map(retentionOf)),
    startsAnew: true,
  };
}

const isText = (value: unknown): value is string => typeof value === "string";

const retentionOf = ({ type, settings, smallest }: QueueDescription): number =>
  type === "stream" ? Math.min(...settings("max-age").map(ageOf)) : (smallest("message-ttl") ?? Infinity);

const dayMs = 86_400_000;
const ageUnits = new Map([
  ["Y", 365 * dayMs],
  ["M", 30 * dayMs],
  ["D", dayMs],
  ["h", 3_600_000],
  ["m", 60_000],
  ["s", 1_000],
]);

/** Reads RabbitMQ's notation for the age of a stream, such as `7D`. */
function ageOf(value: unknown): number {
  const [, digits, unit = ""] = /^(\d+)([YMDhms])$/.exec(String(value)) ?? [];
  return digits === undefined ? Infinity : Number(digits) * ageUnits.get(unit)!;
}
