import { eq, sql } from "drizzle-orm";
import type { NodePgDatabase } from "drizzle-orm/node-postgres";
import { byType, type DbOf, type HandlerContext, type OrmHandler } from "transactional-inbox";
import { z } from "zod";
import { invoice } from "./tables.ts";

declare module "transactional-inbox" {
  interface Destinations {
    email: { to: string; subject: string };
  }
}

export const orders: OrmHandler<NodePgDatabase> = byType(
  {
    "order.placed": {
      schema: z.object({ id: z.string(), email: z.email(), cents: z.int() }),
      handle: async ({ data }, { db }) => {
        await db.insert(invoice).values(data);
      },
    },
  },
  { others: "quarantine" },
);

export const cardPayments: OrmHandler<NodePgDatabase> = byType(
  {
    "invoice.paid": {
      schema: z.object({ data: z.object({ object: z.object({ id: z.string(), amount_paid: z.int() }) }) }),
      handle: ({ data: { data } }, context) => book(context, data.object.id, data.object.amount_paid),
    },
  },
  { others: "ignore" },
);

export const transfers: OrmHandler<NodePgDatabase> = byType(
  {
    "transfer.received": {
      schema: z.object({ data: z.object({ invoice: z.string(), cents: z.int() }) }),
      handle: ({ data: { data } }, context) => book(context, data.invoice, data.cents),
    },
  },
  { others: "ignore" },
);

async function book({ db, outbox }: HandlerContext<DbOf<NodePgDatabase>>, id: string, cents: number) {
  const paid = sql`${invoice.paid} + ${cents}`;
  const [row] = await db.update(invoice).set({ paid }).where(eq(invoice.id, id)).returning();
  // A payment can overtake its order. It is tried again.
  if (row === undefined) throw new Error("The invoice does not exist yet.");
  outbox.send({ destination: "email", json: { to: row.email, subject: `Receipt for ${id}` } });
}
