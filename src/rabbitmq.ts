// The public face of `transactional-inbox/rabbitmq`.
export type { RabbitmqProgress, RabbitmqSource } from "./brokers/rabbitmq/source.ts";
export type {
  AmqplibChannel,
  AmqplibConnection,
  AmqplibMessage,
  RabbitmqClient,
} from "./brokers/rabbitmq/amqplib.ts";
export type { AmqpMessage } from "./brokers/rabbitmq/incoming-message.ts";

// These also take what the first release took, or are deprecated.
export { rabbitmq, type QueueFacts, type RabbitmqOptions } from "./compat/rabbitmq.ts";
export type { Management } from "./compat/clients/rabbitmq-access.ts";
export type {
  RabbitmqClientChannel,
  RabbitmqClientConnection,
  RabbitmqClientMessage,
} from "./compat/clients/rabbitmq-client-shapes.ts";
