import type { RawDelivery } from "../../message/formats/format.ts";
import { property } from "../../message/property.ts";
import { readKey } from "../message-key.ts";
import type { AmqplibMessage } from "./amqplib.ts";
import type { RabbitmqSettings } from "./rabbitmq-options.ts";

/** A message as the broker delivered it. */
export interface AmqpMessage {
  /** Counts the messages of one channel. On another channel the same tag is another message. */
  readonly tag: number;
  /** Whether the broker has delivered it before. */
  readonly redelivered: boolean;
  /** The exchange that it was published to. */
  readonly exchange: string;
  /** The routing key that it was published with. */
  readonly routingKey: string;
  /** The AMQP properties, named as in amqplib: `messageId`, `timestamp`, `headers`, … */
  readonly properties: Readonly<Record<string, unknown>>;
  /** The body, as it arrived. */
  readonly body: Uint8Array;
}

export function amqpMessage({ fields, properties, content: body }: AmqplibMessage): AmqpMessage {
  const { deliveryTag: tag, redelivered, exchange, routingKey } = fields;
  return { tag, redelivered, exchange, routingKey, properties: properties as Record<string, unknown>, body };
}

/** The dead letter of a message needs these properties. They become headers, because the inbox stores no properties. */
const keptProperties = [
  ["contentType", "amqp-content-type"],
  ["correlationId", "amqp-correlation-id"],
  ["replyTo", "amqp-reply-to"],
] as const;

/** Describes a message of the broker for the formats. */
export function rawDelivery(
  message: AmqpMessage,
  { queue, tenant, key }: Pick<RabbitmqSettings, "queue" | "tenant" | "key">,
  warn: (text: string, cause: unknown) => void,
): RawDelivery {
  const { properties, body, routingKey } = message;
  let headers = withFormerRoutingKeys(properties["headers"]);
  for (const [name, header] of keptProperties)
    if (properties[name] !== undefined) headers = { ...(headers as object), [header]: properties[name] };
  return {
    body,
    properties,
    headers,
    tenant,
    channel: queue,
    origin: { source: queue, position: "", topic: routingKey },
    key: readKey(key, { message, part: routingKey, headers }, warn),
  };
}

/** RabbitMQ keeps a dead letter's former routing keys in a table, but a message's headers are texts. */
function withFormerRoutingKeys(headers: unknown): unknown {
  const deaths = property(headers, "x-death");
  if (!Array.isArray(deaths)) return headers;
  const queue = property(headers, "x-first-death-queue");
  // The newest entry comes first, but a message that dies in a queue again moves that queue's entry to the front.
  const first: unknown = deaths.findLast((death) => property(death, "queue") === queue) ?? deaths.at(-1);
  const keyOf = (death: unknown): unknown => property(property(death, "routing-keys"), "0");
  return {
    ...(headers as object),
    "x-first-death-routing-key": keyOf(first),
    "x-last-death-routing-key": keyOf(deaths[0]),
  };
}

/** How often the message was returned to its queue. Only quorum queues count that. */
export function timesReturned({ properties }: AmqpMessage): number {
  const count = property(properties["headers"], "x-delivery-count");
  return typeof count === "number" ? count : 0;
}

/** Whether the broker says that it delivered this message before. */
export const wasDeliveredBefore = (message: AmqpMessage): boolean =>
  message.redelivered || timesReturned(message) > 0;

/**
 * When the message first became a dead letter, in milliseconds since 1970. `undefined` if it never did. Most messages have no time of
 * their own, and this one was sent before that.
 */
export function deadSince({ properties }: AmqpMessage): number | undefined {
  const deaths = property(properties["headers"], "x-death");
  if (!Array.isArray(deaths)) return undefined;
  const seconds = deaths
    .map((death) => property(property(death, "time"), "value"))
    .filter((value) => typeof value === "number");
  return seconds.length === 0 ? undefined : Math.min(...seconds) * 1_000;
}

/** Every message of a stream has this header. It proves nothing: any publisher can set it or pass it on. */
export const hasStreamOffset = ({ properties }: AmqpMessage): boolean =>
  property(properties["headers"], "x-stream-offset") !== undefined;
