import { byType, defineConsumer } from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";
import { stripe } from "transactional-inbox/senders";
import { db } from "./db";
import { addPayment, type Invoice } from "./payments";

// With the package stripe, use its type Stripe.Event, which has all events.
type Paid = { type: "invoice.paid"; data: { object: Invoice } };

// Importing this connects to nothing, so `next build` needs no secrets.
export default defineConsumer({
  name: "billing",
  pool: db.$client,
  orm: () => db,
  routes: {
    stripe: {
      webhook: stripe<Paid>({ secret: process.env.STRIPE_SECRET }),
      handler: byType(
        { "invoice.paid": ({ data: event }) => addPayment(event.data.object) },
        { others: "ignore" },
      ),
    },
  },
  destinations: { mail: { via: () => httpDestination({ url: process.env.MAIL_URL! }) } },
});
