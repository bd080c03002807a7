// Books payments from a RabbitMQ queue with Prisma. RabbitMQ delivers some messages twice, and each one is booked once.
import { PrismaPg } from "@prisma/adapter-pg";
import { connect } from "amqplib";
import pg from "pg";
import { createInbox, postgres, startService, type OrmHandler } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { PrismaClient } from "./generated/client.ts";

interface Payment {
  readonly account: string;
  readonly cents: number;
}

const connectionString = process.env.DATABASE_URL!;
const pool = new pg.Pool({ connectionString });
const prisma = new PrismaClient({ adapter: new PrismaPg({ connectionString }) });
const inbox = createInbox({ store: postgres(pool), consumer: "accounting", orm: prisma });

const source = rabbitmq({
  client: () => connect(process.env.AMQP_URL!),
  queue: process.env.QUEUE!,
  producer: "payments",
});

const book: OrmHandler<PrismaClient> = async (message, { db }) => {
  const { account, cents } = message.json() as Payment;
  // Throws if there is no such account. The payment is tried again, and then goes to quarantine.
  await db.account.update({ where: { id: account }, data: { cents: { increment: cents } } });
};

// SIGTERM stops it in good order.
const service = await startService({
  runs: { payments: () => inbox.run(source, book) },
  close: () => prisma.$disconnect().then(() => pool.end()),
});
await service.finished;
