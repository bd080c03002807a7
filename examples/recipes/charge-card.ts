// Brings a charge's id into your tables. See docs/advanced/destinations.md.
//
// The effect counts as sent only after the message is stored. After a crash, the relay calls `deliver` again,
// and the provider returns the same charge for the same idempotency key. The message has the same id too, so
// the route applies it once.
import pg from "pg";
import { defineConsumer, sent } from "transactional-inbox";
import type { Answer, DeliveryContext, Effect } from "transactional-inbox/relay";
import { z } from "zod";

export const shop = defineConsumer({
  name: "shop",
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    charged: {
      validate: z.object({ order: z.string(), charge: z.string() }),
      async handler({ data }, { tx }) {
        await tx.query("update orders set charge = $2 where id = $1", [data.order, data.charge]);
      },
    },
  },
  destinations: { payments: { deliver: chargeCard } },
});

async function chargeCard(effect: Effect, { signal }: DeliveryContext): Promise<Answer> {
  const headers = { "idempotency-key": effect.digest };
  const response = await fetch(process.env.PAYMENTS_URL!, {
    method: "POST",
    headers,
    body: effect.text(),
    signal,
  });
  if (!response.ok) throw new Error(`The provider answered ${response.status}.`);
  const { id: charge } = (await response.json()) as { id: string };
  const { order } = effect.json() as { order: string };
  const result = { producer: "payments", tenant: effect.tenant, id: effect.digest, json: { order, charge } };
  // If this throws, the relay records that the effect may have arrived, and calls `deliver` again.
  await shop.route("charged").accept(result);
  return sent(charge);
}
