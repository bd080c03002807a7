import { drizzle } from "drizzle-orm/node-postgres";
import type { Pool } from "pg";
import { createInbox, formats, postgres } from "transactional-inbox";
import { httpReceiver } from "transactional-inbox/http";
import { cardPayments, transfers } from "./handlers.ts";

/** The inbox and its receivers. The tests call this with their own pool. */
export function billing(pool: Pool, secrets: { stripe: string; bank: string }) {
  const store = postgres(pool);
  const inbox = createInbox({ store, consumer: "billing", orm: drizzle(pool) });
  const stripe = httpReceiver({
    inbox,
    identity: "stripe",
    verify: { scheme: "stripe", secret: secrets.stripe },
    handler: cardPayments,
  });
  const bank = httpReceiver({
    inbox,
    identity: formats.standardWebhooks({ producer: "bank" }),
    verify: { scheme: "standard-webhooks", secret: secrets.bank },
    handler: transfers,
  });
  return { store, inbox, stripe, bank };
}
