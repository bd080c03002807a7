import { retryIn, type BatchHandler, type HandlerContext, type MessageHandler } from "../../inbox/handler.ts";
import { isThenable } from "../../util/is-thenable.ts";

/**
 * Wraps a handler so that it gives up when `timeIsOver` aborts. Its transaction is then rolled back. Otherwise, Lambda would
 * freeze the process with the transaction open and its locks held.
 */
export function withDeadline<Data>(
  handler: MessageHandler<Data> | BatchHandler<Data>,
  timeIsOver: AbortSignal,
): MessageHandler<Data> | BatchHandler<Data> {
  const gaveUp = new Promise<unknown>((resolve) => {
    timeIsOver.addEventListener("abort", () => resolve(retryIn(0)), { once: true });
  });
  const run = <Subject>(
    work: (subject: Subject, context: HandlerContext) => unknown,
    subject: Subject,
    context: HandlerContext,
  ): unknown => {
    if (timeIsOver.aborted) return retryIn(0);
    const signal = AbortSignal.any([context.signal, timeIsOver]);
    const value = work(subject, { ...context, signal });
    return isThenable(value) ? Promise.race([value, gaveUp]) : value;
  };
  return typeof handler === "function"
    ? (message, context) => run(handler, message, context)
    : { handleBatch: (messages, context) => run(handler.handleBatch, messages, context) };
}
