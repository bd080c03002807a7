import { randomUUID } from "node:crypto";
import { Kafka, logLevel, Partitioners } from "kafkajs";
import { createTopic } from "../../../test/brokers/kafka/create-topic.ts";
import { bodyOf, partOf, type BrokerInlet } from "./inlet.ts";

/** Creates a topic with a partition for each replica. */
export async function kafkaInlet(brokers: string[], replicas: number): Promise<BrokerInlet> {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING });
  const admin = kafka.admin();
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  const topic = `bench-${randomUUID()}`;
  await admin.connect();
  await producer.connect();
  await createTopic(admin, { topic, numPartitions: replicas });
  return {
    sourceOf: () => ({ addresses: brokers, name: topic }),
    send: (events) =>
      producer.send({
        topic,
        messages: events.map((event) => ({
          key: event.key,
          value: bodyOf(event),
          partition: partOf(event, replicas),
        })),
      }),
    async remove() {
      await producer.disconnect();
      await admin.deleteTopics({ topics: [topic] }).finally(() => admin.disconnect());
    },
  };
}
