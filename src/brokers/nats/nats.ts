// The public face of `transactional-inbox/nats`.
export type { NatsProgress, NatsSource } from "./source.ts";
export { isPublished } from "./jetstream.ts";
export type {
  NatsConsumer,
  NatsConsumerInfo,
  NatsJetStream,
  NatsMessage,
  NatsPublished,
  NatsPull,
} from "./jetstream.ts";

// These also take what the first release took, or are deprecated.
export { nats, type NatsOptions, type NatsPublishAnswer } from "../../compat/nats.ts";
