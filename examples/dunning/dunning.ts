import pg from "pg";
import { byType, defineConsumer, endedEffect, sql } from "transactional-inbox";
import { httpDestination } from "transactional-inbox/relay";
import { stripe } from "transactional-inbox/senders";
import { z } from "zod";

const { env } = process;
const dayMs = 86_400_000;

const Invoice = z.object({ id: z.string(), customer_email: z.email(), amount_due: z.int() });
const Failed = z.object({ created: z.int(), data: z.object({ object: Invoice }) });
const Paid = z.object({ data: z.object({ object: Invoice.omit({ customer_email: true }) }) });

/** The waits between attempts grow to six hours, so the attempts last longer than an email's lifetime. */
export const mailRetry = { delayMs: 600_000, maxDelayMs: 6 * 3_600_000 };

export default defineConsumer({
  name: "dunning",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    // The key of a Stripe event is its object: here, the invoice.
    stripe: {
      webhook: stripe({ secret: env.STRIPE_SECRET }),
      handler: byType(
        {
          "invoice.payment_failed": {
            validate: Failed,
            async handler({ data: event }, { tx, outbox }) {
              const { id, customer_email: email, amount_due: cents } = event.data.object;
              // Events arrive in any order, so the table keeps the time of the latest failure.
              const { rows } = await tx.query<{ failed_at: Date }>(
                `insert into invoice as i (id, cents, email, failed_at) values ($1, $2, $3, to_timestamp($4))
                 on conflict (id) do update set email = excluded.email, failed_at = greatest(i.failed_at, excluded.failed_at)
                 returning failed_at`,
                [id, cents, email, event.created],
              );
              // A second failure moves the reminder, or sets it again if it has run. The timer gets the key of this event.
              outbox.setTimer({
                destination: "remind",
                id: `reminder/${id}`,
                json: { invoice: id },
                notBefore: new Date(rows[0]!.failed_at.getTime() + 3 * dayMs),
              });
            },
          },
          "invoice.paid": {
            validate: Paid,
            async handler({ data: event }, { tx, outbox }) {
              const { id, amount_due: cents } = event.data.object;
              await tx.query(
                "insert into invoice (id, cents, paid) values ($1, $2, true) on conflict (id) do update set paid = true",
                [id, cents],
              );
              // The route `remind` finds the payment by itself. But its email may already wait for the mail service.
              if ((await outbox.cancel({ destination: "email", id: `reminder/${id}` })) === "cancelled")
                await tx.query("update invoice set fee_cents = 0 where id = $1", [id]);
            },
          },
        },
        { others: "ignore" },
      ),
    },

    // Runs after every earlier event of the invoice, also if that event is failing or in quarantine.
    remind: {
      validate: z.object({ invoice: z.string() }),
      async handler({ data: { invoice } }, { tx, outbox }) {
        // The timer can run again after a later failure, but an invoice gets only one reminder.
        const { rows } = await tx.query<{ email: string }>(
          "update invoice set fee_cents = 500, reminded = true where id = $1 and not paid and not reminded returning email",
          [invoice],
        );
        if (rows[0] === undefined) return;
        const json = {
          to: rows[0].email,
          subject: `Invoice ${invoice} is overdue, and has a late fee of $5`,
        };
        outbox.send({
          destination: "email",
          id: `reminder/${invoice}`,
          key: invoice,
          json,
          lifetimeMs: dayMs,
        });
      },
    },

    // Takes the fee back only if the customer has certainly not heard of it, and never will. An operator can retry an email in
    // quarantine. If `email` had a `history`, an operator could renew an expired email too.
    unsent: {
      validate: endedEffect,
      handler({ data: { key, outcome, mayHaveArrived, isResend } }) {
        if (outcome === "expired" && !mayHaveArrived && !isResend)
          return sql`update invoice set fee_cents = 0, note = 'not reminded' where id = ${key}`.expecting(1);
        return sql`update invoice set note = 'check the reminder' where id = ${key}`.expecting(1);
      },
    },

    // The date comes from the tick, and not from the clock, so each night gets its row after an outage too.
    nightly: {
      schedule: "0 2 * * *",
      handler: ({ data: { date } }) =>
        sql`insert into unpaid_total select ${date}, coalesce(sum(cents + fee_cents), 0) from invoice where not paid`,
    },
  },
  destinations: {
    remind: { route: "remind" },
    email: {
      validate: z.object({ to: z.email(), subject: z.string() }),
      failureRoute: "unsent",
      via: () => httpDestination({ url: env.MAIL_URL!, retry: mailRetry }),
    },
  },
});
