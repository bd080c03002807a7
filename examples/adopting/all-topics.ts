// A recipe of docs/operations/adopting.md, which has the steps for its rollout.
import { Kafka } from "kafkajs";
import { formats, type Message } from "transactional-inbox";
import { kafka, kafkajs, type KafkaOptions } from "transactional-inbox/kafka";

/**
 * One route for all topics of an old kafkajs group, with a handler for each topic:
 * `routes: { events: allTopics({ payments: withOldTable(pay), refunds: withOldTable(refund) }) }`
 */
export const allTopics = <C>(handlers: Record<string, (message: Message, context: C) => unknown>) => ({
  source: (route: Pick<KafkaOptions, "identity" | "tenant">) =>
    kafka({
      ...route,
      client: kafkajs(Kafka, { brokers: [process.env.KAFKA_BROKER!] }),
      topics: Object.keys(handlers),
      groupId: "accounting",
    }),
  format: formats.header({ idHeader: "message-id", producer: "shop" }),
  handler: (message: Message, context: C) => handlers[message.origin!.source]!(message, context),
});
