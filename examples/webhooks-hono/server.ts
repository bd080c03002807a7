// Records what customers have paid. Stripe sends some webhooks twice, and a payment must not count twice.
import { createServer } from "node:http";
import { Hono } from "hono";
import pg from "pg";
import { defineConsumer, sql } from "transactional-inbox";
import { toNodeListener } from "transactional-inbox/http";

type Paid = { data: { object: { id: string; amount_paid: number } } };

const billing = defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    stripe: {
      webhook: { verify: { scheme: "stripe", secret: process.env.STRIPE_SECRET! } },
      format: "stripe",
      handler(message) {
        if (message.type !== "invoice.paid") return;
        const { id, amount_paid } = (message.json() as Paid).data.object;
        return sql`update invoice set paid_cents = paid_cents + ${amount_paid} where id = ${id}`.expecting(1);
      },
    },
  },
});

const app = new Hono();
const server = createServer(toNodeListener(async (request) => app.fetch(request)));
server.keepAliveTimeout = 620_000; // longer than a load balancer keeps an idle connection
function close() {
  server.keepAliveTimeout = 1;
  return new Promise((closed) => server.close(closed));
}

// It also applies webhooks that an operator retries from quarantine. SIGTERM stops it in good order.
const service = await billing.start({ port: false, drainMs: 2_000, close });
app.post("/webhooks/stripe", (c) => service.fetch(c.req.raw));
app.get("/health", (c) => service.fetch(c.req.raw));
server.listen(Number(process.env.PORT ?? 8080));
await service.finished;
