import type { ModuleRef } from "@nestjs/core";
import { definitionOf, isConsumer, type Consumer } from "../consumer/define-consumer.ts";
import type { ConsumerChanges } from "../consumer/definition.ts";
import type { Addressed } from "../consumer/destination-definition.ts";
import { InboxError, invalidOption } from "../errors.ts";
import type { MessageHandler } from "../inbox/handler.ts";
import { bound, standIn, type Provide } from "../inbox/handlers/injection.ts";

/** A NestJS application, a testing module or a `ModuleRef`. */
export type Providers = Pick<ModuleRef, "get">;

/** Makes a provider's method the handler of a route, or of a type in `byType`: `injected(Payments, "credit")`. Throws `invalid-option`. */
export function injected<
  Provider extends Record<Method, (message: never, context: never) => unknown>,
  Method extends keyof Provider & string,
>(type: abstract new (...args: never[]) => Provider, method: Method): Provider[Method] {
  if (typeof type !== "function")
    throw invalidOption(
      "injected needs the class of a provider. It is undefined if two modules import each other.",
    );
  return standIn({ name: `${type.name}.${method}`, type, method }) as unknown as Provider[Method];
}

/** Returns a second consumer whose `injected` handlers call the providers of `app`, for a test or a command. Throws `invalid-option`. */
export const withProviders = <Name extends string, Effects extends Addressed = Addressed>(
  consumer: Consumer<Name, Effects>,
  app: Providers,
): Consumer<Name, Effects> => bindRoutes(consumer, providedBy(app));

/** Returns a second consumer whose `injected` handlers come from `provide`. */
export function bindRoutes<Name extends string, Effects extends Addressed>(
  consumer: Consumer<Name, Effects>,
  provide: Provide,
): Consumer<Name, Effects> {
  if (!isConsumer(consumer)) throw invalidOption("consumer must be what defineConsumer returns.");
  const given = Object.entries(definitionOf(consumer).routes);
  // Routes that share a handler still share it afterwards.
  const handlers = new Map(given.map(([, { handler }]) => [handler, bound(handler, provide)]));
  const routes = given.map(
    ([name, route]) => [name, { ...route, handler: handlers.get(route.handler) }] as const,
  );
  return consumer.with({ routes: Object.fromEntries(routes) } as ConsumerChanges);
}

/** Finds methods among the providers of all modules. */
export const providedBy =
  (app: Providers): Provide =>
  ({ name, type, method }) => {
    let instance: Record<string, MessageHandler | undefined>;
    try {
      instance = app.get(type, { strict: false });
    } catch (cause) {
      const text = `${name} cannot handle messages. Its class must be a provider of a module, and must not be request-scoped or transient.`;
      throw new InboxError("invalid-option", text, { cause });
    }
    if (typeof instance[method] !== "function") throw invalidOption(`${name} is not a method.`);
    return (message, context) => instance[method]!(message, context);
  };
