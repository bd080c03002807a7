// A recipe of docs/operations/adopting.md, which has the steps for its rollout.
import type { HandlerTx, Inbox, Message } from "transactional-inbox";

/**
 * For a sender that renames itself from `payments` to `checkout`. Stores each id under the old producer too, in the handler's transaction.
 * `inbox` is a lower-level inbox with your consumer's name: `createInbox({ store: postgres(pool), consumer: "accounting" })`.
 */
export const withOldProducer =
  <M extends Message, C extends { tx: HandlerTx }>(
    inbox: Inbox,
    handler: (message: M, context: C) => unknown,
  ) =>
  async (message: M, context: C) => {
    if (message.producer !== "checkout") return handler(message, context);
    const former = { producer: "payments", id: message.id, tenant: message.tenant, payload: message.bytes };
    const { outcome } = await inbox.processInTransaction(context.tx, former, () => undefined);
    if (outcome === "applied") return handler(message, context);
  };
