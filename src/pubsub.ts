// The public face of `transactional-inbox/pubsub`.
export type { PubsubClient } from "./brokers/pubsub/pubsub-client.ts";
export { pubsubMessageId } from "./brokers/pubsub/pubsub-format.ts";
export { pubsubPush, type PubsubPushOptions } from "./brokers/pubsub/push.ts";
export type { OAuth2ClientLike, PushTokenOptions } from "./brokers/pubsub/push-token.ts";
export { pubsub, type PubsubOptions, type PubsubSource } from "./brokers/pubsub/source.ts";
export type { Format } from "./message/formats/format.ts";
export type { HttpReceiver } from "./webhooks/receiver.ts";
