import pg from "pg";
import { defineConsumer, sql } from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";

type Paid = { data: { object: { customer: string; customer_email: string; amount_paid: number } } };

// Importing this connects to nothing, so `next build` needs no secrets.
export default defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url, max: 5 }),
  routes: {
    stripe: {
      webhook: { verify: { scheme: "stripe", secret: process.env.STRIPE_SECRET! } },
      format: "stripe",
      handler(message, { outbox }) {
        if (message.type !== "invoice.paid") return;
        const { customer, customer_email: to, amount_paid: cents } = (message.json() as Paid).data.object;
        outbox.send({ destination: "mail", json: { to, subject: `Receipt for ${cents} cents` } });
        return sql`update account set balance = balance + ${cents} where id = ${customer}`.expecting(1);
      },
    },
  },
  destinations: { mail: { via: () => httpDestination({ url: process.env.MAIL_URL! }) } },
});
