// Books payments from a Kafka topic with Drizzle. Kafka delivers some records twice, and each one is booked once.
import { eq, sql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { bigint, pgTable, text } from "drizzle-orm/pg-core";
import { Kafka } from "kafkajs";
import pg from "pg";
import {
  createInbox,
  formats,
  PermanentError,
  postgres,
  startService,
  type OrmHandler,
} from "transactional-inbox";
import { kafka, kafkajs } from "transactional-inbox/kafka";

interface Payment {
  readonly account: string;
  readonly cents: number;
}

const account = pgTable("account", {
  id: text().primaryKey(),
  cents: bigint({ mode: "number" }).notNull(),
});
const booking = pgTable("booking", {
  id: bigint({ mode: "number" }).primaryKey().generatedAlwaysAsIdentity(),
  account: text().notNull(),
  cents: bigint({ mode: "number" }).notNull(),
});

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const inbox = createInbox({ store: postgres(pool), consumer: "accounting", orm: drizzle(pool) });

const source = kafka({
  client: kafkajs(Kafka, { clientId: "accounting", brokers: process.env.KAFKA_BROKERS!.split(",") }),
  topics: [process.env.TOPIC!],
  groupId: "accounting",
  identity: formats.header({ idHeader: "payment-id", producer: "payments" }),
});

const book: OrmHandler<NodePgDatabase> = async (message, { db }) => {
  const payment = message.json() as Payment;
  const changed = await db
    .update(account)
    .set({ cents: sql`${account.cents} + ${payment.cents}` })
    .where(eq(account.id, payment.account));
  // It goes to quarantine, where someone decides about it. Other payments continue.
  if (changed.rowCount === 0) throw new PermanentError("There is no such account.");
  await db.insert(booking).values(payment);
};

// SIGTERM stops it in good order.
const service = await startService({
  runs: { payments: () => inbox.run(source, book) },
  close: () => pool.end(),
});
await service.finished;
