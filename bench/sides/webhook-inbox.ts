// The service as a declared consumer, with the defaults.
import { drizzle } from "drizzle-orm/node-postgres";
import { book } from "./booking.ts";
import { finished, job, migratedLibrary, pool, serve } from "./serve.ts";
import { paymentIn, secret } from "./stripe-event.ts";

const { defineConsumer, sent, stripe } = await migratedLibrary();

const consumer = defineConsumer({
  name: "billing",
  pool,
  orm: () => drizzle(pool),
  routes: {
    payments: {
      webhook: stripe({ secret }),
      history: job.history ? "30d" : undefined,
      async handler(message, { db, outbox }) {
        outbox.send({ destination: "receipts", json: await book(db, paymentIn(message.json())) });
      },
    },
  },
  destinations: {
    receipts: {
      history: job.effectHistory ? "30d" : undefined,
      deliver(effect) {
        // The other sides parse their receipts too.
        effect.json();
        finished(1);
        return sent();
      },
    },
  },
});

const { port } = await consumer.start({ port: 0, host: "127.0.0.1" });
serve({ port });
