import { ignore, InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { markWaiter } from "../../util/awaited.ts";
import { rollsBack, type HandlerContext } from "../handler.ts";

/** What `around` gets: the handler's context, and its messages. */
export interface AroundContext<Db = unknown> extends HandlerContext<Db> {
  /** One message, or several for a batch handler. */
  readonly messages: readonly Message[];
}

/** Wraps each call of a handler, inside its transaction. `next` runs the handler: call it once, and return its promise. */
export type Around<Db = unknown> = {
  // A method, so that options with a typed `db` also count as options with an unknown one.
  wrap(context: AroundContext<Db>, next: () => Promise<unknown>): unknown;
}["wrap"];

/**
 * Runs a handler inside `around`, and settles as the handler does. `around` can fail a message. It cannot make one count as
 * applied by skipping the handler, by hiding its error, or by dropping the statements that it returned.
 */
export async function callAround(
  around: Around,
  context: AroundContext,
  handler: () => unknown,
): Promise<unknown> {
  let handled: Promise<unknown> | undefined;
  let calls = 0;
  let ended = false;
  const next = (): Promise<unknown> => {
    const result = ++calls > 1 || ended ? Promise.reject(notOnce()) : runHandler(handler);
    result.catch(ignore);
    handled ??= result;
    return result;
  };
  try {
    const own: unknown = await around(context, next);
    if (rollsBack(own)) return own;
  } finally {
    ended = true;
  }
  if (calls !== 1) throw notOnce();
  return handled;
}

const runHandler = async (handler: () => unknown): Promise<unknown> => await handler();
markWaiter(runHandler);

const notOnce = (): InboxError =>
  new InboxError("invalid-handler", "around must call next() once before it ends, and return its promise.");
