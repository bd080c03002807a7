// The public face of `transactional-inbox/nats`.
export type { NatsProgress, NatsSource } from "./brokers/nats/source.ts";
export { isPublished } from "./brokers/nats/jetstream.ts";
export type {
  NatsConsumer,
  NatsConsumerInfo,
  NatsJetStream,
  NatsMessage,
  NatsPublished,
  NatsPull,
} from "./brokers/nats/jetstream.ts";

// These also take what the first release took, or are deprecated.
export { nats, type NatsOptions, type NatsPublishAnswer } from "./compat/nats.ts";
