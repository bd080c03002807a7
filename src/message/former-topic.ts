import type { Message } from "./message.ts";

/** RabbitMQ keeps a dead letter's first routing key in a table. A message's headers are texts, so the source copies the key to this one. */
export const firstRoutingKeyHeader = "x-first-death-routing-key";

/** Matches that header, and those of Spring and Kafka Connect, such as `kafka_dlt-original-topic` and `x-original-routingKey`. */
const namesFormerTopic =
  /(?:original|first-death)[-_.]?(?:topic|subject|routing[-_]?key)$|^__connect\.errors\.topic$/i;

/** Returns the topics that a dead letter had before, if its type is its current topic. It has then lost its own type. */
export function formerTopics({ type, origin, headers }: Message): readonly string[] {
  if (type === undefined || type !== origin?.topic) return [];
  return Object.entries(headers).flatMap(([name, topic]) =>
    topic !== "" && topic !== type && namesFormerTopic.test(name) ? topic : [],
  );
}
