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

/** The nightly job of one day, at 02:00 UTC. The id has the date, because a repeated id would do nothing and end the chain. */
export function nightOf(time: Date) {
  const day = time.toISOString().slice(0, 10);
  const notBefore = new Date(`${day}T02:00Z`);
  return { destination: "nightly", id: `nightly/${day}`, json: { day }, notBefore } as const;
}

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
              const { id, customer_email: to, amount_due: cents } = event.data.object;
              // Events arrive in any order, so the table keeps the time of the latest failure.
              const { rows } = await tx.query<{ failed_at: Date }>(
                `insert into invoice as i (id, cents, failed_at) values ($1, $2, to_timestamp($3))
                 on conflict (id) do update set failed_at = greatest(i.failed_at, excluded.failed_at)
                 returning failed_at`,
                [id, cents, event.created],
              );
              const reminder = {
                destination: "remind",
                id: `reminder/${id}`,
                key: id,
                json: { invoice: id, to },
                notBefore: new Date(rows[0]!.failed_at.getTime() + 3 * dayMs),
              } as const;
              // A second failure moves the reminder. After the reminder is due, `replace` changes nothing.
              if ((await outbox.replace(reminder)) === "unknown") outbox.send(reminder);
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
      validate: z.object({ invoice: z.string(), to: z.email() }),
      async handler({ data: { invoice, to } }, { tx, outbox }) {
        const { rowCount } = await tx.query("update invoice set fee_cents = 500 where id = $1 and not paid", [
          invoice,
        ]);
        if (rowCount === 0) return;
        const json = { to, subject: `Invoice ${invoice} is overdue, and has a late fee of $5` };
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

    nightly: {
      validate: z.object({ day: z.iso.date() }),
      async handler({ data: { day } }, { tx, outbox }) {
        await tx.query(
          `insert into unpaid_total select $1, coalesce(sum(cents + fee_cents), 0) from invoice where not paid`,
          [day],
        );
        // The next day follows from the message, and not from the clock, so an outage skips no day.
        outbox.send(nightOf(new Date(Date.parse(day) + dayMs)));
      },
    },
  },
  destinations: {
    remind: { route: "remind" },
    nightly: { route: "nightly" },
    email: {
      validate: z.object({ to: z.email(), subject: z.string() }),
      failureRoute: "unsent",
      via: () => httpDestination({ url: env.MAIL_URL!, retry: mailRetry }),
    },
  },
});
