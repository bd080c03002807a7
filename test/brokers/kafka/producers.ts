import type { TestContext } from "node:test";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { confluentProducer } from "../../../src/brokers/kafka/confluent-producer.ts";
import type { ConfluentModule } from "../../../src/brokers/kafka/confluent-shapes.ts";
import { kafkajsProducer } from "../../../src/brokers/kafka/kafkajs-producer.ts";
import type { KafkaProducer } from "../../../src/brokers/kafka/kafka-producer.ts";
import { confluentFor } from "../../support/services/confluent.ts";

/** The clients, each as a user would make it; `undefined`: it is not here, and the test was skipped. */
export const producers: Readonly<
  Record<
    string,
    (t: TestContext, brokers: readonly string[], more?: object) => Promise<KafkaProducer | undefined>
  >
> = {
  async confluent(t, brokers, more) {
    const module = confluentFor(t) as ConfluentModule | undefined;
    if (module === undefined) return undefined;
    return confluentProducer(module, { "bootstrap.servers": brokers.join(","), ...more });
  },
  kafkajs: (_, brokers, more) =>
    Promise.resolve(
      kafkajsProducer(
        Kafka,
        { clientId: "test", brokers, logLevel: logLevel.NOTHING, ...more },
        { createPartitioner: Partitioners.DefaultPartitioner },
      ),
    ),
};
