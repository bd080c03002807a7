// The measured service. Commands load this module, as they would load a user's.
import pg from "pg";
import { defineConsumer, formats, PermanentError, sent } from "transactional-inbox";
import { stripe } from "transactional-inbox/senders";
import { secret } from "../../sides/stripe-event.ts";
import type { Order } from "../order.ts";

const formatOf = (producer: string): formats.Format =>
  formats.json({ producer, idPath: "/id", tenantPath: "/tenant", keyPath: "/cart", typePath: "/type" });

export default defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    orders: {
      format: formatOf("web"),
      history: "7d",
      handler(message, { outbox }) {
        const { customer, lines } = message.json() as Order;
        if (lines.length === 0) throw new PermanentError("The order has no lines.");
        outbox.send({ destination: "warehouse", key: message.key, json: { customer, lines } });
        outbox.send({ destination: "email", key: message.key, json: { customer, lines } });
      },
    },
    // An import ends when its route has no backlog, so files have a route of their own.
    imports: { format: formatOf("partner"), handler: (_, { tx }) => tx.query("select 1") },
    payments: { webhook: stripe({ secret }), handler: (_, { tx }) => tx.query("select 1") },
  },
  destinations: {
    warehouse: { history: "7d", deliver: () => sent() },
    email: { history: "7d", deliver: () => sent() },
  },
});
