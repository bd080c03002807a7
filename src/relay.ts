// The public face of transactional-inbox/relay.
export type { Relay } from "./relay/create-relay.ts";
export type { RelayStartOptions } from "./relay/relay-life.ts";
export type { DestinationHealth } from "./relay/destination-health.ts";
export type {
  DeliverFunction,
  DeliveryContext,
  Destination as BaseDestination,
} from "./relay/destination.ts";
export type { RateLimit } from "./relay/rate-limit.ts";
export type { Effect } from "./relay/effect.ts";
export { again, refused, sent, type Again, type Answer, type Refused, type Sent } from "./relay/answer.ts";
export {
  webhookDestination,
  type WebhookDestinationOptions,
  type WebhookEndpoint,
} from "./brokers/http/webhook-destination.ts";
export type { HttpAnswer } from "./brokers/http/send-request.ts";
export type { AmqplibConnection, RabbitmqClient } from "./brokers/rabbitmq/amqplib.ts";
export type { RabbitmqProperties } from "./brokers/rabbitmq/properties.ts";
export type { NatsConnectingOptions } from "./brokers/nats/destination.ts";
export type { NatsHeaders, NatsPublishClient, NatsPublished } from "./brokers/nats/jetstream.ts";
export type { PubsubClient } from "./brokers/pubsub/pubsub-client.ts";
export { pubsubDestination, type PubsubDestinationOptions } from "./brokers/pubsub/destination.ts";
export { confluentProducer } from "./brokers/kafka/confluent-producer.ts";
export type { ConfluentConfig, ConfluentModule } from "./brokers/kafka/confluent-shapes.ts";
export { kafkajsProducer } from "./brokers/kafka/kafkajs-producer.ts";
export type { KafkajsKafka } from "./brokers/kafka/kafkajs-shapes.ts";
export type { KafkaProducer, OutgoingRecord, SendFailure } from "./brokers/kafka/kafka-producer.ts";

// These also take what the first release took, or are deprecated.
export {
  createRelay,
  httpDestination,
  inboxDestination,
  kafkaDestination,
  natsDestination,
  rabbitmqDestination,
  sqsDestination,
  type DeliveryOptions,
  type Destination,
  type RelayOptions,
  type HttpDestinationOptions,
  type InboxDestinationOptions,
  type KafkaDestinationOptions,
  type NatsDestinationOptions,
  type RabbitmqDestinationOptions,
  type SqsDestinationOptions,
  type RabbitmqPublishClient,
  type AmqplibPublishConnection,
  type ConfluentProducerModule,
  type KafkajsProducerKafka,
  type KafkaRecord,
} from "./compat/relay.ts";
export { platformaticProducer, type PlatformaticProducerClass } from "./compat/clients/platformatic.ts";
export type {
  RabbitmqClientConfirmChannel,
  RabbitmqClientPublishConnection,
  RabbitmqClientReturn,
} from "./compat/clients/rabbitmq-client-shapes.ts";
export type { AmqplibConfirmChannel, AmqplibReturn } from "./brokers/rabbitmq/amqplib.ts";
