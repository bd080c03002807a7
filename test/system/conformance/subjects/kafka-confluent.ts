import { createRequire } from "node:module";
import { join } from "node:path";
import { confluent, type ConfluentModule } from "../../../../src/kafka.ts";
import type { MadeSource, Subject } from "../subject.ts";
import type { KafkaConfig } from "./kafka-place.ts";
import { sourceOf } from "./kafka-source.ts";

interface ConfluentSubjectConfig extends KafkaConfig {
  /** Where the client is installed: consumer processes are bundles that lie elsewhere. */
  readonly directory: string;
}

/** Topics with six partitions, keys in their partitions, and librdkafka's group membership. */
export const subject: Subject = {
  name: "kafka (confluent)",
  module: import.meta.filename,
  order: "always",
  cumulative: true,
  variants: ["cooperative", "eager"],
  // Rebalances wait for members that were killed.
  patienceMs: 120_000,
  // Consumer processes have no use for what starts brokers.
  async open(t, needs) {
    const { confluentDirectory, confluentFor } = await import("../../../support/services/confluent.ts");
    if (confluentFor(t) === undefined) return undefined;
    const place = await (await import("./kafka-place.ts")).openTopic(t, needs, { commitVersion: 9 });
    if (place === undefined) return undefined;
    const config: ConfluentSubjectConfig = {
      ...(place.config as KafkaConfig),
      directory: confluentDirectory,
    };
    return { ...place, config };
  },
};

export function makeSource(config: ConfluentSubjectConfig): MadeSource {
  const require = createRequire(join(config.directory, "package.json"));
  const client = confluent(require("@confluentinc/kafka-javascript") as ConfluentModule, {
    "bootstrap.servers": config.brokers.join(","),
    "session.timeout.ms": config.sessionTimeoutMs,
    "heartbeat.interval.ms": Math.floor(config.sessionTimeoutMs / 4),
    "max.poll.interval.ms": config.pollIntervalMs,
    "partition.assignment.strategy": config.variant === "eager" ? "range,roundrobin" : "cooperative-sticky",
    "reconnect.backoff.ms": 50,
    "reconnect.backoff.max.ms": 500,
  });
  return sourceOf(client, config);
}
