import { formats, offsets, type Protection } from "../../../../src/index.ts";
import type { KafkaClient } from "../../../../src/kafka.ts";
import { createKafkaSource } from "../../../../src/brokers/kafka/source.ts";
import { kafkaSettings } from "../../../../src/brokers/kafka/kafka-options.ts";
import type { Source } from "../../../../src/inbox/source.ts";
import type { KafkaConfig } from "./kafka-place.ts";

/** Commits often, since a case waits for offsets after each death. `declared`: the client cannot tell the topic's id. */
export function sourceOf(
  client: KafkaClient,
  { topic, groupId, namesByPlace }: KafkaConfig,
  topicId?: "declared",
): Source & { readonly protect?: Protection } {
  const identity =
    namesByPlace === true ? undefined : formats.header({ idHeader: "message-id", producer: "shop" });
  const settings = kafkaSettings({ client, topics: [topic], groupId, identity });
  const source = createKafkaSource({ ...settings, commitIntervalMs: 100 });
  if (identity !== undefined) return source;
  return { ...source, protect: offsets(topicId === undefined ? {} : { topicIds: { [topic]: topicId } }) };
}
