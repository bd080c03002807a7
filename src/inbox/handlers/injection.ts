import { InboxError } from "../../errors.ts";
import type { MessageHandler } from "../handler.ts";

/** A method of an object that only the application can make, such as a provider of NestJS. */
export interface ProviderMethod {
  /** For people, such as `Payments.credit`. */
  readonly name: string;
  readonly type: abstract new (...args: never[]) => unknown;
  readonly method: string;
}

/** Returns the handler that calls a provider's method. */
export type Provide = (wanted: ProviderMethod) => MessageHandler;

/** What a handler has if it cannot run until it gets its providers. */
export interface Injection {
  /** The name of a method that it needs. */
  readonly name: string;
  readonly bind: (provide: Provide) => unknown;
}

/** A registered symbol, because the command line may be another copy of this package. */
export const injection: unique symbol = Symbol.for("transactional-inbox.injection") as never;

export const injectionOf = (handler: unknown): Injection | undefined =>
  (handler as { readonly [injection]?: Injection | undefined } | undefined)?.[injection];

/** Gives a handler its providers. Any other value comes back as it is. */
export const bound = <Value>(handler: Value, provide: Provide): Value =>
  (injectionOf(handler)?.bind(provide) ?? handler) as Value;

/** Says why a handler or a destination cannot run. */
export const needsProvider = (name: string, who = "handler"): string =>
  `The ${who} needs ${name}, which only your NestJS application can provide. Run it in the application, or give the command or test withProviders(consumer, app). See docs/advanced/nestjs.md.`;

/** The key of a context's `Provide`. The context carries it, because two applications in one process may share a stand-in. */
export const providers: unique symbol = Symbol.for("transactional-inbox.providers") as never;

/** Makes the stand-in for a provider's method. It is called only if a function of the user hides it. If it throws, no attempt is used up. */
export function standIn(wanted: ProviderMethod): MessageHandler {
  const { name } = wanted;
  const handler: MessageHandler = (message, context) => {
    const provide = (context as { readonly [providers]?: Provide } | undefined)?.[providers];
    if (provide !== undefined) return provide(wanted)(message, context);
    const text = `injected(…) must be a route's handler or a destination's function, or get the context of one. ${needsProvider(name, "call")}`;
    throw new InboxError("provider-missing", text);
  };
  return Object.assign(handler, { [injection]: { name, bind: (provide: Provide) => provide(wanted) } });
}
