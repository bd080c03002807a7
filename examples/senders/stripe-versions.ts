// Moves a Stripe webhook to a new API version. For a while, Stripe sends each event to two endpoints, with
// one id and in two shapes. The route handles one shape, and ignores the other.
//
// 1. Create the new endpoint at Stripe, and disable it. Give it the same URL with a query, such as
//    `?version=2025-03-31`.
// 2. Deploy this code, with a `switchAt` far in the future. Then enable the new endpoint. The route
//    acknowledges the new shape, and ignores it.
// 3. Teach your handler both shapes. Set `switchAt` to a time by which this deployment will have reached all
//    your processes.
// 4. When Stripe has no more retries of earlier events, disable the old endpoint. Then remove `ignore`, the
//    old secret and the code for the old shape.
//
// To go back before step 4, deploy a condition that chooses the old shape again from a later time on.
//
// With `switchAt`, all processes choose the same shape for each event. If you switch by deployment instead,
// each release may ignore one shape, and nothing is credited. Or each release takes one shape: the event is
// still applied only once, and the second shape goes to quarantine as a conflict.
import pg from "pg";
import { byType, defineConsumer, sql } from "transactional-inbox";
import { stripe } from "transactional-inbox/senders";

const newVersion = "2025-03-31.basil";
// Events from this time on are handled in the new shape, and earlier events in the old shape.
const switchAt = new Date("2030-01-01T00:00:00Z");

interface InvoiceEvent {
  api_version: string;
  data: { object: { customer: string; amount_paid: number } };
}

export const billing = defineConsumer({
  name: "billing",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    stripe: {
      // Each endpoint has its own secret. Both endpoints post to this route.
      webhook: stripe<InvoiceEvent>({ secret: [process.env.OLD_SECRET!, process.env.NEW_SECRET!] }),
      ignore(message) {
        const hasNewShape = (message.json() as InvoiceEvent).api_version === newVersion;
        return message.time! < switchAt ? hasNewShape : !hasNewShape;
      },
      handler: byType(
        {
          "invoice.paid": ({ data: event }) => {
            const invoice = event.data.object;
            return sql`update account set balance = balance + ${invoice.amount_paid} where id = ${invoice.customer}`.expecting(
              1,
            );
          },
        },
        { others: "ignore" },
      ),
    },
  },
});
