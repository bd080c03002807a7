import { isThenable } from "../../util/is-thenable.ts";
import { retryIn, type Handler, type HandlerContext } from "../handler.ts";

/**
 * Wraps a handler so that it gives up when `deadline` aborts. Its transaction is then rolled back. Otherwise, Lambda would
 * freeze the process with the transaction open and its locks held.
 */
export function withDeadline(handler: Handler, deadline: AbortSignal): Handler {
  const gaveUp = new Promise<unknown>((resolve) => {
    deadline.addEventListener("abort", () => resolve(retryIn(0)), { once: true });
  });
  const run = <Subject>(
    work: (subject: Subject, context: HandlerContext) => unknown,
    subject: Subject,
    context: HandlerContext,
  ): unknown => {
    if (deadline.aborted) return retryIn(0);
    const signal = AbortSignal.any([context.signal, deadline]);
    const value = work(subject, { ...context, signal });
    return isThenable(value) ? Promise.race([value, gaveUp]) : value;
  };
  return typeof handler === "function"
    ? (message, context) => run(handler, message, context)
    : { handleBatch: (messages, context) => run(handler.handleBatch, messages, context) };
}
