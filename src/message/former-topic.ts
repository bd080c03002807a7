import { parseJson } from "../util/parse-json.ts";
import type { Message } from "./message.ts";

/** Matches the headers that our RabbitMQ source, Spring, Quarkus and Kafka Connect add, such as `kafka_dlt-original-topic`. */
const namesFormerTopic =
  /(?:original|st-death|dead-letter)[-_.]?(?:topic|subject|routing[-_]?key)$|^__connect\.errors\.topic$/i;

/** Whether a queue or topic is named like one for dead letters, such as `orders.dlq`. */
export const isDeadLetterName = (name = ""): boolean =>
  /(?:^|[^a-z])(?:dead(?:letters?)?|dl[qtx])(?![a-z])/i.test(name);

/** A header that occurs several times has become a JSON list. */
function valuesOf(text: string): readonly string[] {
  const list = text.startsWith("[") ? parseJson(text) : undefined;
  return Array.isArray(list) ? list.map(String) : [text];
}

/** Returns the topics that a message had before by its headers, if its type is its current topic. A dead letter has then lost its own type. */
export function formerTopics({ type, origin, headers }: Message): readonly string[] {
  if (type === undefined || type !== origin?.topic) return [];
  return topicsInHeaders(headers).filter((topic) => topic !== type);
}

/** Returns the topics that headers name as former ones. A dead letter may have kept its topic, so the current one can be among them. */
export const topicsInHeaders = (headers: Message["headers"]): readonly string[] =>
  Object.entries(headers)
    .flatMap(([name, text]) => (namesFormerTopic.test(name) ? valuesOf(text) : []))
    .filter((topic) => topic !== "");
