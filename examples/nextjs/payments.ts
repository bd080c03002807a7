import { randomUUID } from "node:crypto";
import { eq, sql } from "drizzle-orm";
import { account, db } from "./db";

export interface Invoice {
  customer: string;
  customer_email: string;
  amount_paid: number;
}

/** Adds a payment to a balance, and requests its receipt. */
export async function addPayment({
  customer,
  customer_email: to,
  amount_paid: cents,
}: Invoice): Promise<void> {
  const balance = sql`${account.balance} + ${cents}`;
  const { rowCount } = await db.update(account).set({ balance }).where(eq(account.id, customer));
  if (rowCount !== 1) throw new Error(`There is no account ${customer}.`);
  // The late import avoids a cycle, and keeps the inbox out of the pages that import this file.
  const { default: billing } = await import("./billing");
  const json = { to, subject: `Receipt for ${cents} cents` };
  await billing.outbox.send(db, { destination: "mail", id: randomUUID(), json });
}
