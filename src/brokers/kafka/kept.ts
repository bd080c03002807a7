import { InboxError } from "../../errors.ts";
import type { Intake, Kept } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { BrokerFacts } from "../broker-facts.ts";
import type { KafkaClient, TopicConfig } from "./kafka-client.ts";

/** What `askKafka` uses of an admin client of `kafkajs`: `kafka.admin()`, connected. */
export interface KafkaAdminLike {
  describeConfigs(request: {
    includeSynonyms: boolean;
    resources: { type: number; name: string }[];
  }): Promise<{
    readonly resources: readonly {
      readonly configEntries: readonly { readonly configName: string; readonly configValue: string }[];
    }[];
  }>;
}

const topicResource = 2;

/** Asks Kafka how long it keeps the records of a topic. */
export const askKafka = async (admin: KafkaAdminLike, topic: string): Promise<BrokerFacts> =>
  kafkaFacts(topic, await topicConfigOf(admin, topic));

/** Asks for the configuration of a topic. */
export async function topicConfigOf(admin: KafkaAdminLike, topic: string): Promise<TopicConfig> {
  const request = { includeSynonyms: false, resources: [{ type: topicResource, name: topic }] };
  const { resources } = await admin.describeConfigs(request);
  const entries = resources[0]?.configEntries ?? [];
  return Object.fromEntries(entries.map(({ configName, configValue }) => [configName, configValue]));
}

/**
 * Does the same for a configuration that you have already, for example from `kafka-configs --describe --all`. Throws
 * `source-failed` if it does not say how long records are kept.
 */
export function kafkaFacts(topic: string, config: TopicConfig): BrokerFacts {
  const deletes = (config["cleanup.policy"] ?? "delete").split(",").some((part) => part.trim() === "delete");
  const retentionMs = numberIn(config["retention.ms"]);
  const segmentMs = numberIn(config["segment.ms"]);
  const facts = { name: `kafka:${topic}`, kind: "log" } as const;
  // Compacted topics keep records forever.
  if (!deletes || (retentionMs !== undefined && retentionMs < 0)) return { ...facts, retentionMs: Infinity };
  // Kafka deletes whole segments, when their newest record is old enough, and may fill a segment for `segment.ms`.
  if (retentionMs !== undefined && segmentMs !== undefined)
    return { ...facts, retentionMs: retentionMs + segmentMs };
  const text = `The configuration of topic ${topic} has no retention.ms or no segment.ms.`;
  throw new InboxError("source-failed", text);
}

const numberIn = (text: string | undefined): number | undefined =>
  text !== undefined && /^-?\d{1,19}$/.test(text) ? Number(text) : undefined;

/** Tells the inbox how long Kafka keeps the topics. If that cannot be found out, it is only a warning. */
export async function reportKept(
  client: KafkaClient,
  topics: readonly string[],
  intake: Intake,
): Promise<void> {
  if (intake.kept === undefined) return;
  const kept: Kept[] = [];
  for (const topic of topics) {
    try {
      if (client.topicConfig === undefined) throw new Error(`${client.name} cannot ask`);
      kept.push(kafkaFacts(topic, await client.topicConfig(topic)));
    } catch (error) {
      // The start reports a missing topic.
      if ((error as { type?: unknown }).type === "UNKNOWN_TOPIC_OR_PARTITION") continue;
      intake.warn(
        `The source could not ask how long Kafka keeps ${topic} (${errorToLog(error)}), so it cannot check whether ids are kept long enough. ` +
          (client.topicConfig === undefined
            ? "To tell it, set `kept` on the route."
            : "Allow this user DescribeConfigs on the topic, or set `kept` on the route."),
        error,
      );
    }
  }
  if (kept.length > 0) intake.kept(kept);
}
