import { hash } from "node:crypto";
import pg from "pg";
import { again, byType, defineConsumer, effectResult, refused, sent, sql } from "transactional-inbox";
import type { Answer, DeliveryContext, Effect } from "transactional-inbox/relay";
import { stripe } from "transactional-inbox/senders";
import { z } from "zod";

const { env } = process;

const ofAmount = z.object({ data: z.object({ object: z.object({ amount: z.int() }) }) });
const Payout = z.object({ seller: z.string(), cents: z.int() });
const Transfer = z.object({ id: z.string() });

const credit = (seller: string, cents: number) =>
  sql`update seller set balance = balance + ${cents} where id = ${seller}`;

/** Asks the provider for a transfer. It answers a repeated key with the first transfer. */
export async function transfer(effect: Effect, { signal }: DeliveryContext): Promise<Answer> {
  const response = await fetch(env.PROVIDER_URL!, {
    method: "POST",
    headers: { "content-type": "application/json", "idempotency-key": effect.digest },
    body: effect.text(),
    signal,
  });
  const body = await response.text();
  if (response.ok) return sent(JSON.parse(body));
  const error = new Error(`The provider has answered with ${response.status}.`);
  // Only these two statuses prove that this provider has not paid.
  if (response.status === 422) return refused(error);
  if (response.status === 429) return again(error);
  throw error;
}

export default defineConsumer({
  name: "marketplace",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    // The endpoint for Stripe Connect. Each event belongs to a seller.
    connect: {
      webhook: stripe<{ data: { object: { payment_intent?: string } } }>({
        secret: env.STRIPE_SECRET,
        livemode: true,
        tenantFrom: { path: "/account" },
        // A payment, its refunds and its dispute take turns.
        keyFrom: (event) => event.data.object.payment_intent,
      }),
      handler: byType(
        {
          "payment_intent.succeeded": {
            validate: ofAmount,
            handler: ({ tenant, data: event }) => credit(tenant, event.data.object.amount),
          },
          "refund.created": {
            validate: ofAmount,
            handler: ({ tenant, data: event }) => credit(tenant, -event.data.object.amount),
          },
          "charge.dispute.funds_withdrawn": {
            validate: ofAmount,
            handler: ({ tenant, data: event }) => credit(tenant, -event.data.object.amount),
          },
        },
        { others: "ignore" },
      ),
    },

    // POST /payouts. The debit, the request to the provider and the response commit together.
    payouts: {
      webhook: {
        path: "/payouts",
        async principal({ headers, query }) {
          const token = headers.get("authorization")?.replace("Bearer ", "") ?? "";
          const { rows } = await query<{ tenant: string }>(
            "select id as tenant from seller where token_hash = decode($1, 'hex')",
            [hash("sha256", token)],
          );
          return rows[0];
        },
      },
      format: "idempotency-key",
      validate: z.object({ cents: z.int32().positive() }),
      async handler({ tenant: seller, data: { cents } }, { tx, outbox }) {
        const { rowCount } = await tx.query(
          "update seller set balance = balance - $2 where id = $1 and balance >= $2",
          [seller, cents],
        );
        if (rowCount === 0) return Response.json({ error: "The balance is too low." }, { status: 402 });
        const { rows } = await tx.query<{ id: string }>(
          "insert into payout (seller, cents) values ($1, $2) returning id",
          [seller, cents],
        );
        const { id } = rows[0]!;
        outbox.send({ destination: "provider", id, key: id, json: { seller, cents } });
        return Response.json({ id, state: "pending" }, { status: 201 });
      },
    },

    // Gets one message for each payout, when it is certain whether the provider has paid.
    settled: {
      validate: effectResult(Transfer),
      handler({ data }) {
        if (data.outcome === "sent")
          return sql`update payout set state = 'paid', transfer = ${data.result.id} where id = ${data.id}`;
        return sql`
          with returned as (update payout set state = 'returned' where id = ${data.id} returning seller, cents)
          update seller set balance = balance + cents from returned where id = returned.seller`;
      },
    },
  },
  destinations: {
    provider: {
      validate: Payout,
      deliver: transfer,
      resultRoute: "settled",
      // This provider keeps a key for 24 hours.
      retry: { idempotencyWindowMs: 23 * 3_600_000 },
    },
  },
});
