import { connect } from "amqplib";
import { eq, sql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import { createTransport } from "nodemailer";
import pg from "pg";
import { byType, defineConsumer, formats, sent, type RouteContext } from "transactional-inbox";
import { rabbitmq } from "transactional-inbox/rabbitmq";
import { standardWebhooks, stripe } from "transactional-inbox/senders";
import { z } from "zod";
import { invoice } from "./tables.ts";

const { env } = process;
const Order = z.object({ id: z.string(), email: z.email(), cents: z.int() });
const Paid = z.object({ data: z.object({ object: z.object({ id: z.string(), amount_paid: z.int() }) }) });
const Transfer = z.object({ data: z.object({ invoice: z.string(), cents: z.int() }) });
const Mail = z.object({ to: z.email(), subject: z.string() });

export default defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  orm: (pool: pg.Pool) => drizzle(pool),
  routes: {
    orders: {
      source: (route) =>
        rabbitmq({
          ...route,
          client: () => connect(env.AMQP_URL!),
          queue: env.QUEUE!,
        }),
      format: formats.rabbitmq({ producer: "shop", keyPath: "/id" }),
      handler: byType(
        {
          "order.placed": {
            validate: Order,
            async handler({ data }, { db }) {
              await db.insert(invoice).values(data);
            },
          },
        },
        { others: "quarantine" },
      ),
    },
    stripe: {
      webhook: stripe({ secret: env.STRIPE_SECRET }),
      handler: byType(
        {
          "invoice.paid": {
            validate: Paid,
            handler: ({ data: { data } }, context) => book(context, data.object.id, data.object.amount_paid),
          },
        },
        { others: "ignore" },
      ),
    },
    bank: {
      webhook: standardWebhooks({ secret: env.BANK_SECRET, producer: "bank" }),
      handler: byType(
        {
          "transfer.received": {
            validate: Transfer,
            handler: ({ data: { data } }, context) => book(context, data.invoice, data.cents),
          },
        },
        { others: "ignore" },
      ),
    },
  },
  destinations: {
    email: {
      validate: Mail,
      async deliver(effect) {
        // The message id is the same on every attempt, so that a second copy can be recognized.
        const messageId = `<${effect.digest}@example.com>`;
        const mail = { ...effect.json(), from: "shop@example.com", messageId };
        await createTransport(env.SMTP_URL!).sendMail(mail);
        return sent();
      },
    },
  },
});

type Context = RouteContext<NodePgDatabase, { email: typeof Mail }>;

async function book({ db, outbox }: Context, id: string, cents: number) {
  const paid = sql`${invoice.paid} + ${cents}`;
  const [row] = await db.update(invoice).set({ paid }).where(eq(invoice.id, id)).returning();
  // A payment can overtake its order. It is tried again.
  if (row === undefined) throw new Error("The invoice does not exist yet.");
  outbox.send({ destination: "email", json: { to: row.email, subject: `Receipt for ${id}` } });
}
