import { Kafka, logLevel } from "kafkajs";
import { kafkajs } from "../../../../src/kafka.ts";
import type { MadeSource, Subject } from "../subject.ts";
import type { KafkaConfig } from "./kafka-place.ts";
import { sourceOf } from "./kafka-source.ts";

/** Topics with six partitions, keys in their partitions, and kafkajs, whose rebalances are all eager. */
export const subject: Subject = {
  name: "kafka (kafkajs)",
  module: import.meta.filename,
  order: "always",
  cumulative: true,
  // A group waits for members that died, and then for one another.
  patienceMs: 120_000,
  variants: ["eager"],
  // Consumer processes have no use for what starts brokers.
  open: async (t, needs) => (await import("./kafka-place.ts")).openTopic(t, needs, { commitVersion: 5 }),
};

export function makeSource(config: KafkaConfig): MadeSource {
  const { sessionTimeoutMs } = config;
  const client = kafkajs(
    Kafka,
    {
      ...{ clientId: "conformance", brokers: config.brokers, logLevel: logLevel.NOTHING },
      retry: { initialRetryTime: 50, maxRetryTime: 500 },
    },
    {
      consumer: {
        sessionTimeout: sessionTimeoutMs,
        heartbeatInterval: Math.floor(sessionTimeoutMs / 4),
        rebalanceTimeout: config.pollIntervalMs,
      },
    },
  );
  return sourceOf(client, config, "declared");
}
