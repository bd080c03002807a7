import type { KafkaClient } from "transactional-inbox/kafka";
import { loadConfluent } from "../../../support/services/confluent.ts";
import { topicsOf, type Start } from "../protocol.ts";
import type { Product } from "../release.ts";
import type { OpenBroker } from "./sources.ts";

/** The group gives up a killed process after this time. */
const sessionMs = 3_000;

async function clientOf({ kafka }: Product, { setup, brokerUrl }: Start): Promise<() => KafkaClient> {
  if (setup.broker === "confluent") {
    const module = loadConfluent() as Parameters<typeof kafka.confluent>[0];
    const times = { "session.timeout.ms": sessionMs, "heartbeat.interval.ms": 500 };
    return () => kafka.confluent(module, { "bootstrap.servers": brokerUrl, ...times });
  }
  const { Kafka, logLevel } = await import("kafkajs");
  const consumer = { sessionTimeout: sessionMs, heartbeatInterval: 500, rebalanceTimeout: 2 * sessionMs };
  return () =>
    kafka.kafkajs(Kafka, { brokers: brokerUrl.split(","), logLevel: logLevel.NOTHING }, { consumer });
}

/** All runs of a consumer have one group, as docs/sources/kafka.md says. */
export const open: OpenBroker = async (product, start) => {
  const client = await clientOf(product, start);
  return (queue, identity) =>
    product.kafka.kafka({
      client: client(),
      topics: topicsOf(queue, start.setup),
      groupId: start.name,
      identity,
    });
};
