import pg from "pg";
import { byType, defineConsumer, sql } from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";
import { stripe } from "transactional-inbox/senders";

// With the package stripe, use its type Stripe.Event, which has all events.
type Paid = {
  type: "invoice.paid";
  data: { object: { customer: string; customer_email: string; amount_paid: number } };
};

// Importing this connects to nothing, so `next build` needs no secrets.
export default defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url, max: 5 }),
  routes: {
    stripe: {
      webhook: stripe<Paid>({ secret: process.env.STRIPE_SECRET }),
      handler: byType(
        {
          "invoice.paid": ({ data: event }, { outbox }) => {
            const { customer, customer_email: to, amount_paid: cents } = event.data.object;
            outbox.send({ destination: "mail", json: { to, subject: `Receipt for ${cents} cents` } });
            return sql`update account set balance = balance + ${cents} where id = ${customer}`.expecting(1);
          },
        },
        { others: "ignore" },
      ),
    },
  },
  destinations: { mail: { via: () => httpDestination({ url: process.env.MAIL_URL! }) } },
});
