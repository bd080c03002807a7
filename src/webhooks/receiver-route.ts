import type { RouteEngine } from "../inbox/engine.ts";
import type { Work, WorkOptions } from "../inbox/run/work.ts";
import type { Message } from "../message/message.ts";
import type { Keeping } from "./exchange.ts";

/** What a route gives to its receiver. */
export interface ReceiverRoute {
  readonly engine: RouteEngine;
  /** The receiver calls this once, with what the route needs to apply the requests that were stored. */
  attach(stored: StoredRequests): void;
}

/** A receiver's part in applying its stored requests. */
export interface StoredRequests {
  /** Starts the route's worker, with the receiver's format. */
  work(options: WorkOptions): Work;
  /** Returns the request of a sender that has repeated a stored message, and is waiting. */
  repeatOf(message: Message): Request | undefined;
  /** Says how to store the response to a message whose sender is not waiting, for its repeat. */
  keepingOf(message: Message): Keeping | undefined;
}

/** The key of the `ReceiverRoute` in the argument of `webhook.receiver`. A receiver may come from another copy of this package. */
export const ofRoute: unique symbol = Symbol.for("transactional-inbox.receiver-route") as never;
