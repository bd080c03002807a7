// The queue `billing` is bound to the topic exchange `events` with the pattern `order.*`. The routing key
// selects the handler, and the order's id is the message's key. For each payment, the handler publishes an
// event to the same exchange through the outbox. See docs/brokers.md.
import { connect } from "amqplib";
import pg from "pg";
import { byType, defineConsumer, formats, sql } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { rabbitmqDestination } from "transactional-inbox/relay";
import { z } from "zod";

const client = () => connect(process.env.AMQP_URL!);
const Order = z.object({ order: z.string(), account: z.string(), cents: z.int() });

const credit = (account: string, cents: number) =>
  sql`update account set balance = balance + ${cents}
      where id = ${account}`.expecting(1);

export default defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    orders: {
      source: (route) =>
        rabbitmq({
          ...route,
          client,
          queue: "billing",
        }),
      format: formats.rabbitmq({
        producer: "shop",
        typeFrom: "topic",
        keyPath: "/order",
      }),
      ignore: ({ type }) => type === "order.created",
      validate: Order,
      handler: byType(
        {
          "order.paid": ({ data }, { outbox }) => {
            outbox.send({
              destination: "events",
              type: "account.credited",
              key: data.account,
              json: data,
            });
            return credit(data.account, data.cents);
          },
          "order.refunded": ({ data }) => credit(data.account, -data.cents),
        },
        { others: "quarantine" },
      ),
    },
  },
  destinations: {
    events: {
      via: () =>
        rabbitmqDestination({
          client,
          exchange: "events",
          routingKey: ({ type }) => type!,
          mandatory: false, // an event without a subscriber is not an error
        }),
    },
  },
});
