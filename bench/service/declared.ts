import { connect } from "amqplib";
import { drizzle } from "drizzle-orm/node-postgres";
import { rabbitmq } from "../../src/brokers/rabbitmq/rabbitmq.ts";
import { defineConsumer, formats, sent, type RouteDefinition } from "../../src/index.ts";
import { book, type Payment, type Receipt } from "./booking.ts";
import type { Start } from "./plan.ts";

/** The service as a declared consumer, with the defaults. */
export const startDeclared: Start = async ({ pool, transactions, history, queue, send }) => {
  const entrance: Pick<RouteDefinition, "source" | "webhook"> =
    queue === undefined
      ? { webhook: { verify: false } }
      : {
          source: (route) =>
            rabbitmq({
              ...route,
              client: () => connect(queue.url),
              queue: queue.name,
              queueFacts: { type: "classic" },
            }),
        };
  const consumer = defineConsumer({
    name: "billing",
    pool,
    orm: () => drizzle(pool),
    routes: {
      payments: {
        ...entrance,
        transactions,
        history,
        format: formats.json({ producer: "bank", idPath: "/id", keyPath: "/account" }),
        async handler(message, { db, outbox }) {
          const receipt = await book(db, JSON.parse(message.text()!) as Payment);
          outbox.send({ destination: "receipts", json: receipt });
        },
      },
    },
    destinations: {
      receipts(effect) {
        send(effect.json() as Receipt);
        return sent();
      },
    },
  });
  const service = await consumer.start({ port: queue === undefined && 0, host: "127.0.0.1" });
  return service.port;
};
