import type { Log } from "../../observe/log.ts";
import type { EffectCheck } from "../handlers/handler-outbox.ts";
import type { RouteWatch } from "../report/route-watch.ts";
import type { Message } from "../../message/message.ts";

/** The key under which a declared consumer gives an inbox its route. The command line may be another copy of this package. */
export const ofRoute: unique symbol = Symbol.for("transactional-inbox.route") as never;

/** The route that an inbox serves. */
export interface DeclaredRoute {
  readonly name: string;
  /** Its name and its former names, as waiting messages carry them. */
  readonly names: readonly string[];
  /** The name under which new messages wait. */
  readonly storesAs: string;
  /** The consumer's log. The routes share it, so that a problem of the consumer is logged once. */
  readonly log: Log;
  /** Whether the consumer has other routes, whose messages may be next in the line of a key. */
  readonly hasNeighbours: boolean;
  readonly takesWebhooks?: boolean;
  /** Whether a route with `ids()` has the same sender, and so may get the same events. */
  readonly sharesIds?: boolean;
  readonly checkEffect: EffectCheck;
  /** The route's option of this name. */
  readonly ignore?: ((message: Message) => unknown) | undefined;
  /** How long it keeps its history, in milliseconds. `undefined`: it keeps none. */
  readonly historyMs?: number | undefined;
  /** Where it reports new entries in quarantine, and for which codes. */
  readonly deadLetters?: { readonly destination: string; readonly codes: readonly string[] } | undefined;
  /** Its handler before anything wraps it. A `byType` tells which types it ignores. */
  readonly handler?: unknown;
  /** Knows all routes of the consumer. */
  readonly watch: RouteWatch;
}

/** Returns the same options with changes to their route. */
export const withRoute = <Options extends object>(
  options: Options,
  changes: Partial<DeclaredRoute>,
): Options => ({
  ...options,
  [ofRoute]: { ...routeIn(options), ...changes },
});

/** The route of an inbox's options, if a declared consumer made them. */
export const routeIn = (options: object): DeclaredRoute | undefined =>
  (options as { readonly [ofRoute]?: DeclaredRoute })[ofRoute];
