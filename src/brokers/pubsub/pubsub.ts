// The public face of `transactional-inbox/pubsub`.
export type { PubsubClient } from "./pubsub-client.ts";
export { pubsubMessageId } from "./pubsub-format.ts";
export { pubsubPush, type PubsubPushOptions } from "./push.ts";
export type { OAuth2ClientLike, PushTokenOptions } from "./push-token.ts";
export { pubsub, type PubsubOptions, type PubsubSource } from "./source.ts";
export type { Format } from "../../message/formats/format.ts";
export type { HttpReceiver } from "../../webhooks/receiver.ts";
