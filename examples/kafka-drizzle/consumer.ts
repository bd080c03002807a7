// Books payments from a Kafka topic with Drizzle. Kafka delivers some records twice, and each one is booked once.
import { eq, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { bigint, pgTable, text } from "drizzle-orm/pg-core";
import { Kafka } from "kafkajs";
import pg from "pg";
import { defineConsumer, formats, PermanentError } from "transactional-inbox";
import { kafka, kafkajs } from "transactional-inbox/kafka";
import { z } from "zod";

const account = pgTable("account", {
  id: text().primaryKey(),
  cents: bigint({ mode: "number" }).notNull(),
});
const booking = pgTable("booking", {
  id: bigint({ mode: "number" }).primaryKey().generatedAlwaysAsIdentity(),
  account: text().notNull(),
  cents: bigint({ mode: "number" }).notNull(),
});

const accounting = defineConsumer({
  name: "accounting",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (pool) => drizzle(pool),
  routes: {
    payments: {
      source: (route) =>
        kafka({
          ...route,
          client: kafkajs(Kafka, { clientId: "accounting", brokers: process.env.KAFKA_BROKERS!.split(",") }),
          topics: [process.env.TOPIC!],
          groupId: "accounting",
        }),
      format: formats.header({ idHeader: "payment-id", producer: "payments" }),
      validate: z.object({ account: z.string(), cents: z.int() }),
      async handler({ data: payment }, { db }) {
        const changed = await db
          .update(account)
          .set({ cents: sql`${account.cents} + ${payment.cents}` })
          .where(eq(account.id, payment.account));
        // It goes to quarantine, where someone decides about it. Other payments continue.
        if (changed.rowCount === 0) throw new PermanentError("There is no such account.");
        await db.insert(booking).values(payment);
      },
    },
  },
});

// SIGTERM stops it in good order.
const service = await accounting.start();
await service.finished;
