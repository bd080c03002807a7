// Records what customers have paid. Stripe sends some webhooks twice, and a payment must not count twice.
import { createServer } from "node:http";
import { Hono } from "hono";
import pg from "pg";
import { byType, defineConsumer, sql } from "transactional-inbox";
import { toNodeListener } from "transactional-inbox/http";
import { stripe } from "transactional-inbox/senders";

// With the package stripe, use its type Stripe.Event, which has all events.
type Paid = { type: "invoice.paid"; data: { object: { id: string; amount_paid: number } } };

const billing = defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    stripe: {
      webhook: stripe<Paid>({ secret: process.env.STRIPE_SECRET }),
      handler: byType(
        {
          "invoice.paid": ({ data: event }) => {
            const { id, amount_paid: cents } = event.data.object;
            return sql`update invoice set paid_cents = paid_cents + ${cents} where id = ${id}`.expecting(1);
          },
        },
        { others: "ignore" },
      ),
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

// It also retries the webhooks that have failed. SIGTERM stops it in good order.
const service = await billing.start({ port: false, drainMs: 2_000, close });
app.post("/webhooks/stripe", (c) => service.fetch(c.req.raw));
app.get("/health", (c) => service.fetch(c.req.raw));
server.listen(Number(process.env.PORT ?? 8080));
await service.finished;
