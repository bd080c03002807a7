// Records what customers have paid. Stripe sends some webhooks twice, and a payment must not count twice.
import { createServer } from "node:http";
import { Hono } from "hono";
import pg from "pg";
import { createInbox, postgres, sql, startService } from "transactional-inbox";
import { httpReceiver, toNodeListener } from "transactional-inbox/http";

interface StripeEvent {
  readonly type: string;
  readonly data: { readonly object: { readonly id: string; readonly amount_paid: number } };
}

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
const inbox = createInbox({ store: postgres(pool), consumer: "billing" });

const stripe = httpReceiver({
  inbox,
  identity: "stripe",
  verify: { scheme: "stripe", secret: process.env.STRIPE_SECRET! },
  handler: (message) => {
    const { type, data } = message.json() as StripeEvent;
    if (type !== "invoice.paid") return;
    const { id, amount_paid } = data.object;
    return sql`update invoice set paid_cents = paid_cents + ${amount_paid} where id = ${id}`.expecting(1);
  },
});

const app = new Hono();
const server = createServer(toNodeListener(async (request) => app.fetch(request)));
server.keepAliveTimeout = 620_000; // longer than a load balancer keeps an idle connection

// It also applies webhooks that an operator retries from quarantine. SIGTERM stops it in good order.
const service = await startService({
  receivers: { "/webhooks/stripe": stripe },
  drainMs: 2_000,
  close() {
    server.keepAliveTimeout = 1;
    return new Promise((closed) => server.close(closed)).then(() => pool.end());
  },
});
app.post("/webhooks/stripe", (c) => service.fetch(c.req.raw));
app.get("/health", (c) => service.fetch(c.req.raw));
server.listen(Number(process.env.PORT ?? 8080));
await service.finished;
