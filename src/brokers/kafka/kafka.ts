// The public face of `transactional-inbox/kafka`.
export type { KafkaProgress, KafkaSource, PartitionProgress } from "./source.ts";
export type { KafkaClient } from "./kafka-client.ts";
export { confluent } from "./confluent.ts";
export type { ConfluentConfig, ConfluentModule } from "./confluent-shapes.ts";
export { kafkajs } from "./kafkajs.ts";
export type { KafkajsConfig, KafkajsOptions } from "./kafkajs.ts";
export type { KafkajsKafka } from "./kafkajs-shapes.ts";

// These also take what the first release took, or are deprecated.
export {
  cursor,
  kafka,
  type CursorOptions,
  type CursorStrategy,
  type KafkaOptions,
} from "../../compat/kafka.ts";
export {
  platformatic,
  type PlatformaticConfig,
  type PlatformaticConsumerClass,
  type PlatformaticOptions,
} from "../../compat/clients/platformatic.ts";
