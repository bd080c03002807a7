// A recipe of docs/operations/adopting.md, which has the steps for its rollout.
import { ignored, type HandlerTx, type Message, type Route } from "transactional-inbox";

/**
 * For a sender that renames itself from `payments` to `checkout`. Stores each id under the old producer too, in the handler's transaction.
 * `route` returns another route of the same consumer, without a format: `(): Route => accounting.route("renamed")`.
 * State that return type, because the compiler cannot infer a type that refers to itself.
 * A replay can get an event under both names, so its handler must skip a repeat by its tenant and id.
 */
export const withOldProducer =
  <M extends Message, C extends { tx: HandlerTx }>(
    route: () => Route,
    handler: (message: M, context: C) => unknown,
  ) =>
  async (message: M, context: C) => {
    if (message.producer !== "checkout") return handler(message, context);
    const former = { producer: "payments", id: message.id, tenant: message.tenant, payload: message.bytes };
    const { outcome } = await route().processInTransaction(context.tx, former, () => undefined);
    // If a repeat counted as applied, a correction from the history would get the event under both names.
    return outcome === "applied" ? handler(message, context) : ignored("known under the old producer");
  };
