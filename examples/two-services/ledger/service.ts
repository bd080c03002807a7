// The ledger: enters each order once, and requests a receipt from another company's service.
import { connect } from "amqplib";
import pg from "pg";
import { defineConsumer, formats } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { httpDestination } from "transactional-inbox/relay";
import type { OrderPlaced } from "../order-placed.ts";

const { LEDGER_URL, AMQP_URL, QUEUE, RECEIPTS_URL } = process.env;

const ledger = defineConsumer({
  name: "ledger",
  pool: () => new pg.Pool({ connectionString: LEDGER_URL, max: 12 }),
  routes: {
    orders: {
      // The prefetch is a fixed number: changing it would make the next consumer of the queue the active one.
      // Without a broker, the orders' relay writes the messages into this database.
      source: AMQP_URL
        ? (route) =>
            rabbitmq({
              ...route,
              client: () => connect(AMQP_URL),
              queue: QUEUE!,
              prefetch: 100,
              queueFacts: { type: "quorum", deliveryLimit: "unlimited" },
            })
        : undefined,
      format: formats.rabbitmq({ producer: "orders", keyPath: "/customer" }),
      // The message's id, the entry, the balance and the request for a receipt are committed together. The handler does not
      // have to think about duplicates.
      async handler(message, { tx, outbox }) {
        const { order, customer, number, cents } = message.json() as OrderPlaced;
        const enter = "insert into entry (order_id, customer, number, cents) values ($1, $2, $3, $4)";
        await tx.query(enter, [order, customer, number, cents]);
        await tx.query(
          `insert into account (customer, cents) values ($1, $2)
           on conflict (customer) do update set cents = account.cents + excluded.cents`,
          [customer, cents],
        );
        outbox.send({
          id: `receipt/${order}`,
          destination: "receipts",
          key: customer,
          json: { order, customer, number, cents },
        });
      },
    },
  },
  destinations: {
    receipts: { via: () => httpDestination({ url: RECEIPTS_URL!, retry: { delayMs: 100 } }) },
  },
});

// Acknowledges each message after its commit, and sends the requests for receipts. SIGTERM stops it in good order.
const service = await ledger.start({ port: false });
await service.finished;
