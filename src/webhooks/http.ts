// The public face of `transactional-inbox/http`.
export { toFastifyPlugin } from "./hosts/fastify-plugin.ts";
export type { FastifyLike, FastifyPlugin } from "./hosts/fastify-plugin.ts";
export type { Principal } from "./read/idempotency-key.ts";
export { toNodeListener } from "./hosts/node-listener.ts";
export type { NodeListener } from "./hosts/node-listener.ts";
export type { As4Answers, RequestContext, RequestHandler } from "./http-options.ts";
export type { HttpReceiver } from "./receiver.ts";
export type { SchemeName } from "../message/senders/older-names.ts";
export type { SignedRequest } from "../message/senders/sender.ts";
export { unlessThrows } from "./verify/unless-throws.ts";
export type { ArrivedRequest, SchemeOptions, VerifyOption } from "./verify/verify.ts";

// These also take what the first release took, or are deprecated.
export { httpReceiver, type HttpReceiverOptions } from "../compat/http.ts";
export { verifiedBy } from "../compat/inference/verified-by.ts";
