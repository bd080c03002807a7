import { toNodeListener } from "./node-listener.ts";

type Raw = Parameters<ReturnType<typeof toNodeListener>>;

/** What the plugin uses of a Fastify instance. */
export interface FastifyLike {
  removeAllContentTypeParsers(): unknown;
  addContentTypeParser(
    contentType: string,
    parser: (request: unknown, payload: unknown, done: (error: null) => void) => void,
  ): unknown;
  all(
    path: string,
    handler: (
      request: { readonly raw: Raw[0] },
      reply: { readonly raw: Raw[1]; hijack(): unknown },
    ) => unknown,
  ): unknown;
}

/** A Fastify plugin: `app.register(toFastifyPlugin(receiver), { prefix: "/hooks" })`. */
export type FastifyPlugin = (instance: FastifyLike, options: unknown, done: () => void) => void;

/**
 * Makes a Fastify plugin of a receiver. Under its prefix, the plugin removes Fastify's body parsers, because the receiver
 * must verify the raw body. Other routes keep theirs.
 */
export function toFastifyPlugin(receiver: (request: Request) => Promise<Response>): FastifyPlugin {
  const listener = toNodeListener(receiver);
  return (instance, _options, done) => {
    instance.removeAllContentTypeParsers();
    instance.addContentTypeParser("*", (_request, _payload, parsed) => parsed(null));
    for (const path of ["/", "/*"])
      instance.all(path, (request, reply) => {
        reply.hijack();
        listener(request.raw, reply.raw);
      });
    done();
  };
}
