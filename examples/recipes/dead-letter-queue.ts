// Sends the orders that a route gives up on to a RabbitMQ dead-letter queue. See docs/advanced/dead-letters.md.
// It uses the table `payment (order_id text primary key, cents integer, status text)`.
import { connect } from "amqplib";
import pg from "pg";
import { defineConsumer, formats } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { rabbitmqDestination } from "transactional-inbox/relay";

const client = () => connect(process.env.AMQP_URL!);

const consumer = defineConsumer({
  name: "payments",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    orders: {
      source: (route) => rabbitmq({ ...route, client, queue: "orders" }),
      format: formats.json({ producer: "shop", idPath: "/id", keyPath: "/order" }),
      deadLetters: "failed",
      async handler(message, { tx }) {
        const { order, cents } = message.json() as { order: string; cents: number };
        await tx.query("insert into payment values ($1, $2, 'paid')", [order, cents]);
      },
    },
  },
  destinations: {
    failed: {
      via: () =>
        rabbitmqDestination({
          client,
          queue: "orders.dlq",
          plain: true,
          properties: (letter) => ({ messageId: letter.headers["dead-letter-id"] }),
        }),
    },
  },
});

export default consumer;
