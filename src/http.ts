// The public face of http.
export { toFastifyPlugin, type FastifyLike, type FastifyPlugin } from "./webhooks/hosts/fastify-plugin.ts";
export type { Principal } from "./webhooks/read/idempotency-key.ts";
export { toNodeListener, type NodeListener } from "./webhooks/hosts/node-listener.ts";
export type { As4Answers, RequestContext, RequestHandler } from "./webhooks/http-options.ts";
export type { HttpReceiver } from "./webhooks/receiver.ts";
export type { KeptUrl } from "./message/request-parts.ts";
export type { SchemeName } from "./message/senders/older-names.ts";
export type { SignedRequest } from "./message/senders/sender.ts";
export { unlessThrows } from "./webhooks/verify/unless-throws.ts";
export type { ArrivedRequest, SchemeOptions, VerifyOption } from "./webhooks/verify/verify.ts";
