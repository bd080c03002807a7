// A recipe of docs/operations/adopting.md, which has the steps for its rollout.
import { retryIn, type HandlerTx, type Message, type Route } from "transactional-inbox";

/**
 * Stores each id under the consumer's old name too, in the handler's transaction. So the handler runs only for a message that is new under
 * both names. `old` is a route of the consumer with the old name, without a format: `accounting.route("renamed")`.
 */
export const withOldConsumer =
  <M extends Message, C extends { tx: HandlerTx }>(
    old: Route,
    handler: (message: M, context: C) => unknown,
  ) =>
  async (message: M, context: C) => {
    const { outcome } = await old.processInTransaction(context.tx, message, () => undefined);
    if (outcome === "stored") return retryIn(1_000); // its key waits under the old name
    if (outcome === "applied") return handler(message, context);
  };
