import { property } from "./property.ts";
import { showValue } from "../util/show-value.ts";

/** Where a message came from. It has the same form for all brokers. */
export interface Origin {
  /** The topic, queue, stream or file. */
  readonly source: string;
  /** The partition of a Kafka topic. */
  readonly partition?: number | undefined;
  /**
   * Its place there. Kafka: the offset. NATS: the sequence in the stream. SQS and Pub/Sub: the message id. RabbitMQ: empty, because a queue does
   * not number its messages. Files: the byte where its line begins, or the number of the message in a document.
   */
  readonly position: string;
  /** Where it was published: Kafka's topic, RabbitMQ's routing key, or NATS's subject. SQS and Pub/Sub do not tell. */
  readonly topic?: string | undefined;
}

/** Whether a value has the form of an origin. */
export const isOrigin = (value: unknown): value is Origin =>
  typeof property(value, "source") === "string" && typeof property(value, "position") === "string";

/** The origin of a message of which only the topic is known. */
export const publishedTo = (topic: string): Origin => ({ source: topic, position: "", topic });

const longestOrigin = 1_024;

/** An origin as one text, such as `payments[3]@1234`, or `payments` if it has no position. */
export function originText({ source, partition, position }: Origin): string {
  const name = source.length > longestOrigin ? showValue(source, longestOrigin) : source;
  if (position === "" && !name.includes("@")) return name;
  return `${name}${partition === undefined ? "" : `[${partition}]`}@${position}`;
}

const form = /^(.*?)(?:\[(\d{1,10})\])?@([^@]*)$/s;

/** Reads what `originText` wrote. Returns `undefined` for an empty text. */
export function readOrigin(text: string): Origin | undefined {
  if (!text.includes("@")) return text === "" ? undefined : { source: text, position: "" };
  const [, source, partition, position] = form.exec(text) ?? [];
  if (source === undefined || position === undefined) return undefined;
  return partition === undefined ? { source, position } : { source, partition: Number(partition), position };
}

/** An origin as it is stored with a message's body. */
export interface StoredOrigin {
  /** As `originText` writes it. */
  readonly origin?: string | undefined;
  /** Left out if it is the source of a partition, as with Kafka. There, `""` means that the message has no topic. */
  readonly topic?: string | undefined;
}

/** Prepares an origin for storing. */
export function storedOrigin(given: Origin | undefined): StoredOrigin {
  if (given === undefined) return { origin: undefined };
  const origin = originText(given);
  const topic = typeof given.topic === "string" ? given.topic : undefined;
  if (given.partition === undefined) return { origin, topic };
  return topic === given.source ? { origin } : { origin, topic: topic ?? "" };
}

/** Reads what `storedOrigin` has returned. */
export function restoredOrigin(stored: StoredOrigin): Origin | undefined {
  const origin = readOrigin(stored.origin ?? "");
  const topic = origin?.partition === undefined ? stored.topic : (stored.topic ?? origin.source) || undefined;
  return origin === undefined || topic === undefined ? origin : { ...origin, topic };
}
