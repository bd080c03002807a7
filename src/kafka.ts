// The public face of `transactional-inbox/kafka`.
export type { KafkaProgress, KafkaSource, PartitionProgress } from "./brokers/kafka/source.ts";
export type { KafkaClient } from "./brokers/kafka/kafka-client.ts";
export { confluent } from "./brokers/kafka/confluent.ts";
export type { ConfluentConfig, ConfluentModule } from "./brokers/kafka/confluent-shapes.ts";
export { kafkajs } from "./brokers/kafka/kafkajs.ts";
export type { KafkajsConfig, KafkajsOptions } from "./brokers/kafka/kafkajs.ts";
export type { KafkajsKafka } from "./brokers/kafka/kafkajs-shapes.ts";

// These also take what the first release took, or are deprecated.
export { cursor, kafka, type CursorOptions, type CursorStrategy, type KafkaOptions } from "./compat/kafka.ts";
export {
  platformatic,
  type PlatformaticConfig,
  type PlatformaticConsumerClass,
  type PlatformaticOptions,
} from "./compat/clients/platformatic.ts";
