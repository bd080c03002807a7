// A backlog whose handler reads, inserts and updates with an ORM: through a joined client, or through its `db`.
import { randomUUID } from "node:crypto";
import { PrismaPg } from "@prisma/adapter-pg";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import type { Delivery } from "../../src/index.ts";
import { openBacklog } from "./backlog-source.ts";
import { book, type Payment } from "./booking.ts";
import { job, migratedLibrary, pool, serve } from "./serve.ts";

interface Application {
  readonly client: object;
  readonly pay: (db: unknown, payment: Payment) => Promise<unknown>;
}

type Model = Record<"findUnique" | "create" | "updateMany", (args: object) => Promise<unknown>>;

/** Uses the models of test/orm/schema.prisma. */
async function withPrisma(): Promise<Application> {
  const { PrismaClient } = (await import(job.prismaClient!)) as {
    PrismaClient: new (options: object) => object;
  };
  await pool.query("create table orders (id text primary key)");
  return {
    client: new PrismaClient({ adapter: new PrismaPg(pool) }),
    async pay(db, { id, account, cents }) {
      const prisma = db as Record<"order" | "account", Model>;
      await prisma.order.findUnique({ where: { id } });
      await prisma.order.create({ data: { id } });
      await prisma.account.updateMany({
        where: { id: String(account) },
        data: { balance: { increment: cents } },
      });
    },
  };
}

const withDrizzle = (): Application => ({
  client: drizzle(pool),
  pay: (db, payment) => book(db as NodePgDatabase, payment),
});

const { defineConsumer, joined, receiveMessage } = await migratedLibrary();
const { client, pay } = job.orm === "Prisma" ? await withPrisma() : withDrizzle();
const orm = job.joined ? joined(client) : client;

const consumer = defineConsumer({
  name: "books",
  pool,
  orm: () => orm,
  routes: {
    payments: {
      async handler(message, context) {
        await pay(job.joined ? orm : context.db, message.json() as Payment);
      },
    },
  },
});

const intake = await openBacklog((source) => consumer.route("payments").run(() => source));

function deliveryOf(account: number): Delivery {
  const id = randomUUID();
  const payload = JSON.stringify({ id, account, cents: 1 } satisfies Payment);
  return {
    received: receiveMessage({ producer: "shop", id, key: String(account), payload }),
    redelivered: false,
  };
}

serve({
  async work(accounts) {
    for (let at = 0; at < accounts.length; at += 100)
      await intake.deliver(accounts.slice(at, at + 100).map(deliveryOf));
  },
});
