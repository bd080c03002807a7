import { SetMetadata } from "@nestjs/common";
import type { DiscoveryService, MetadataScanner, Reflector } from "@nestjs/core";
import type { StandardSchemaV1 } from "@standard-schema/spec";
import { invalidOption } from "../errors.ts";
import type { MessageHandler } from "../inbox/handler.ts";
import type { InboxOptions } from "../inbox/options.ts";
import type { RunOptions } from "../inbox/run/run.ts";
import { joinMethods } from "./join-methods.ts";

/** Who handles messages, and from where. Other options of `createInbox` replace those of the module. */
export interface InboxHandlerOptions extends Partial<
  Omit<InboxOptions<StandardSchemaV1 | undefined>, "store" | "consumer">
> {
  /** Part of every id's key, so keep it when you rename the class. */
  readonly consumer: string;
  /** One of the module's `sources`. */
  readonly source: string;
  /** The type of message that this method handles. A consumer can have a method for each type, each with its own `payloadSchema`. */
  readonly type?: string | undefined;
  /** What happens to types that no method of the consumer names, as in `byType`. Set it on one of them. */
  readonly others?: "ignore" | "quarantine" | undefined;
  /** The options of `inbox.run`. */
  readonly run?: RunOptions | undefined;
}

/** A method with `@InboxHandler`. */
export interface FoundHandler {
  /** For people, such as `Payments.credit`. */
  readonly name: string;
  readonly options: InboxHandlerOptions;
  readonly handle: MessageHandler;
}

const key = "transactional-inbox:handler";

/** Makes a method the handler of a consumer. It gets the message and the context, as a handler of `inbox.run` does. */
export const InboxHandler =
  (options: InboxHandlerOptions) =>
  <Method extends (message: never, context: never) => unknown>(
    target: object,
    name: string | symbol,
    method: TypedPropertyDescriptor<Method>,
  ): void =>
    void SetMetadata(key, options)(target, name, method);

/** Finds the handlers of all providers and controllers. Throws `invalid-option` for one that cannot run. */
export function findHandlers(
  discovery: DiscoveryService,
  scanner: MetadataScanner,
  reflector: Reflector,
): readonly FoundHandler[] {
  const found = new Map<string, readonly FoundHandler[]>();
  const seen = new Set<unknown>();
  for (const wrapper of [...discovery.getProviders(), ...discovery.getControllers()]) {
    const instance = wrapper.instance as Record<string, MessageHandler> | null | undefined;
    // One instance can have several tokens.
    if (typeof instance !== "object" || instance === null || seen.has(instance)) continue;
    seen.add(instance);
    const prototype = Object.getPrototypeOf(instance) as Record<string, MessageHandler> | null;
    for (const method of scanner.getAllMethodNames(prototype)) {
      const options = reflector.get<InboxHandlerOptions | undefined>(key, prototype![method]!);
      if (options === undefined) continue;
      const name = `${String(wrapper.name)}.${method}`;
      if (!wrapper.isDependencyTreeStatic()) {
        throw invalidOption(`${name} cannot handle messages: its class is made for each request.`);
      }
      const handle: MessageHandler = (message, context) => instance[method]!(message, context);
      found.set(options.consumer, [...(found.get(options.consumer) ?? []), { name, options, handle }]);
    }
  }
  return [...found.values()].map(joinMethods);
}
