// What the orders service sends. It consumes no messages, so it has no routes.
import { connect } from "amqplib";
import pg from "pg";
import { defineConsumer, postgres } from "transactional-inbox";
import { inboxDestination, rabbitmqDestination } from "transactional-inbox/relay";

export const orders = defineConsumer({
  name: "orders",
  pool: () => new pg.Pool({ connectionString: process.env["ORDERS_URL"], max: 5 }),
  destinations: {
    ledger: {
      via({ onClose }) {
        const amqpUrl = process.env["AMQP_URL"];
        // An effect counts as sent when the broker has confirmed it.
        if (amqpUrl)
          return rabbitmqDestination({ client: () => connect(amqpUrl), queue: process.env["QUEUE"]! });
        // Without a broker, the relay writes straight into the ledger's inbox.
        const pool = new pg.Pool({ connectionString: process.env["LEDGER_URL"], max: 5 });
        onClose(() => pool.end());
        return inboxDestination({ store: postgres(pool), consumer: "ledger", route: "orders" });
      },
    },
  },
});
