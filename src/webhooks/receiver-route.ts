import type { RouteEngine } from "../inbox/engine.ts";
import type { Query } from "../message/query.ts";
import type { KeptParts } from "../message/request-parts.ts";
import type { WaitingRequests } from "./keep/waiting-requests.ts";

/** What a route gives to its receiver. */
export interface ReceiverRoute {
  readonly engine: RouteEngine;
  /** The parts of a request that the route lists. */
  readonly listed?: KeptParts;
  /** For `verify` and `principal`. */
  readonly query?: Query | undefined;
  /** The receiver calls this once, with what the route needs to apply the requests that were stored. */
  attach(stored: WaitingRequests): void;
}

/** The key of the `ReceiverRoute` in the argument of `webhook.receiver`. A receiver may come from another copy of this package. */
export const ofRoute: unique symbol = Symbol.for("transactional-inbox.receiver-route") as never;
