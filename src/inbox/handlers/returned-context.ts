// The statements that a handler returns are sent after it has left its span. A tracer must still find them under that span.
import { AsyncResource } from "node:async_hooks";

/** Registered, because the command and a handler's module may load two copies of this package. */
const key: unique symbol = Symbol.for("transactional-inbox.returned-context") as never;

/** Says that the statements which the handler of `tx` returns belong to the current async context. The innermost wrapper wins. */
export function keepContextForReturned(tx: object): void {
  Reflect.set(Object(tx), key, new AsyncResource("inbox handler"));
}

/** The context that a wrapper of the handler has kept, if any. */
export const contextForReturned = (tx: object): AsyncResource | undefined =>
  (tx as { readonly [key]?: AsyncResource })[key];
