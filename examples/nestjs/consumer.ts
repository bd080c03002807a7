// The consumer: its queue, and the schema and the method of each type of event.
import { connect } from "amqplib";
import pg from "pg";
import { byType, defineConsumer, formats } from "transactional-inbox";
import { injected } from "transactional-inbox/nestjs";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { Payment, Payments, Transfer } from "./payments.ts";

const client = () => connect(process.env.AMQP_URL!);

export default defineConsumer({
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    payments: {
      source: (route) =>
        rabbitmq({
          ...route,
          client,
          queue: process.env.QUEUE!,
          key: { header: "account" },
        }),
      format: formats.rabbitmq({ producer: "payments" }),
      handler: byType(
        {
          "payment.received": { validate: Payment, handler: injected(Payments, "received") },
          "payment.refunded": { validate: Payment, handler: injected(Payments, "refunded") },
          "money.transferred": { validate: Transfer, handler: injected(Payments, "transferred") },
        },
        { others: "ignore" },
      ),
    },
  },
});
