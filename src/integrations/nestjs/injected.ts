import type { ModuleRef } from "@nestjs/core";
import { definitionOf, type Consumer } from "../../consumer/define-consumer.ts";
import type { ConsumerChanges } from "../../consumer/definition.ts";
import type { Addressed, MadeDestination } from "../../consumer/destination-definition.ts";
import { InboxError, invalidOption } from "../../errors.ts";
import type { Handler, MessageHandler } from "../../inbox/handler.ts";
import { standingFor } from "../../inbox/handlers/by-type.ts";
import { bound, injectionOf, providers, standIn, type Provide } from "../../inbox/handlers/injection.ts";

/** A NestJS application, a testing module or a `ModuleRef`. */
export type Providers = Pick<ModuleRef, "get">;

/**
 * Makes a provider's method a handler, or a destination's `deliver` or `via`: `injected(Payments, "credit")`. Throws `invalid-option`.
 * A wrapper may call a handler or `deliver`, and must pass on its context, or a copy such as `{ ...context }`.
 * It also fits a type of `byType`. For `via`, the method returns the destination, so it can use `ConfigService`. Type a handler's second
 * parameter as `RouteContext`.
 *
 * @remarks
 * An example is `{ outbox }: RouteContext<undefined, { email: typeof Mail }>`. Name your ORM's type in place of `undefined` only if
 * `defineConsumer` itself has the `orm` option.
 *
 * The module cannot check a wrapped provider at startup. If that provider is missing, messages wait, and the log says why. A command
 * without providers stops with an error if it needs the method. If a wrapper hides `injected`, a replay stops at its first call, and other
 * commands leave the message or effect waiting.
 */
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

/** Returns a second consumer whose `injected` functions call the providers of `app`, for a test or a command. Throws `invalid-option`. */
export const withProviders = <Name extends string, Effects extends Addressed = Addressed>(
  consumer: Consumer<Name, Effects>,
  app: Providers,
): Consumer<Name, Effects> => bindProviders(consumer, providedBy(app));

/** Returns a second consumer whose `injected` functions come from `provide`. */
export function bindProviders<Name extends string, Effects extends Addressed>(
  consumer: Consumer<Name, Effects>,
  provide: Provide,
): Consumer<Name, Effects> {
  const { routes: given, destinations = {} } = definitionOf(consumer);
  // Routes that share a handler still share it afterwards.
  const bind = (handler: Handler): unknown =>
    Object.assign(boundHandler(handler, provide) as object, standingFor(handler));
  return consumer.with({
    routes: mapValues(given, (route) => ({ ...route, handler: bind(route.handler as Handler) })),
    destinations: mapValues(destinations, (one) => boundDestination(one, provide)),
  } as ConsumerChanges<Effects>);
}

const mapValues = <Value>(all: Readonly<Record<string, Value>>, change: (value: Value) => unknown): object =>
  Object.fromEntries(Object.entries(all).map(([name, value]) => [name, change(value)]));

const boundHandler = (handler: Handler, provide: Provide): unknown =>
  typeof handler === "function"
    ? passingOn(handler, provide)
    : { ...handler, handleBatch: passingOn(methodOf(handler, "handleBatch"), provide) };

function boundDestination(given: object, provide: Provide): unknown {
  if (typeof given === "function") return passingOn(given, provide);
  // A copy would lose the methods and the private fields of a class.
  if (Object.getPrototypeOf(given) !== Object.prototype) return given;
  if ("route" in given) return given;
  const { via } = given as Partial<MadeDestination>;
  if (via !== undefined) return injectionOf(via) ? { ...given, via: bound(via, provide) } : given;
  return { ...given, deliver: passingOn(methodOf(given, "deliver"), provide) };
}

/** Returns a method with its marks. Each call looks the method up again, because a test may replace it. */
function methodOf(owner: object, name: string): object {
  const methods = owner as Record<string, (...given: unknown[]) => unknown>;
  return Object.assign((...given: unknown[]) => methods[name]!(...given), methods[name]);
}

/** Binds a function, and puts the providers into its context, for the stand-ins that it hides. It keeps the marks of `byType`. */
function passingOn(given: object, provide: Provide): unknown {
  const call = bound(given, provide) as (subject: unknown, context: object) => unknown;
  const carried = { [providers]: atCall(provide) };
  return Object.assign(
    (subject: unknown, context: object) => call(subject, Object.assign(context, carried)),
    call,
  );
}

/** Looks for a provider when it is called. A missing provider is not the fault of that message, so the error is `provider-missing`. */
export const atCall =
  (provide: Provide): Provide =>
  (wanted) =>
  (message, context) => {
    let handler: MessageHandler;
    try {
      handler = provide(wanted);
    } catch (cause) {
      throw new InboxError("provider-missing", (cause as Error).message, { cause });
    }
    return handler(message, context);
  };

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
