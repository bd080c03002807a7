// The application requests payouts with each kind of fate, and an operator ends those that reach quarantine.
import { consumer, dayMs, schemaOf } from "../protocol.ts";
import { ownDestinationsOf, ownRoutesOf, type PayoutKind } from "../service/own-routes.ts";
import { declare } from "./declare.ts";
import { decider, refusalOf } from "./operator.ts";
import type { World } from "./world.ts";

const destination = "payouts";
const promise = "each effect has one result";

/** How each kind is requested, and what its result route must get. `postponed` outlasts the history. */
const kinds: Record<PayoutKind, { fate?: string; delayMs?: number; lifetimeMs?: number }> = {
  paid: { fate: "paid" },
  wrong: { fate: "cancelled", delayMs: dayMs },
  late: { fate: "expired", lifetimeMs: 0 },
  refused: { fate: "discarded" },
  "paid-in-doubt": { fate: "paid" },
  "lost-in-doubt": { fate: "discarded" },
  postponed: { delayMs: 360 * dayMs },
};

/** Declares the service's own routes and destinations in the schema of a tenant, and returns its outbox. */
export function ownOutbox(world: World, tenant: string) {
  const { name, release } = world;
  return declare(world, consumer, {
    routes: ownRoutesOf({ product: release.product, name }),
    destinations: ownDestinationsOf(release.product),
    schema: schemaOf(name, tenant),
  }).outbox;
}

/** Requests one payout of each kind, and cancels the wrong one. The paid one has the key, so its result waits for that key's messages. */
export async function requestPayouts(world: World, tenant: string, key: string | undefined): Promise<void> {
  const { journal, database, name } = world;
  const outbox = ownOutbox(world, tenant);
  const prefix = `payout${journal.payouts.size}`;
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    for (const [type, { fate, ...times }] of Object.entries(kinds)) {
      const id = `${prefix}-${type}`;
      const payout = { destination, id, tenant, type, json: {}, ...times };
      await outbox.send(client, type === "paid" ? { ...payout, key } : payout);
      journal.payouts.set(id, fate === "paid" ? `paid as ${id}` : fate);
    }
    await client.query("commit");
  } finally {
    client.release(true);
  }
  const wrong = { destination, tenant, producer: consumer, id: `${prefix}-wrong` };
  await world.admin(schemaOf(name, tenant)).cancel(wrong, decider);
}

/** Discards the payouts in quarantine. If the product refuses that, the operator asks the provider, and settles them. */
export async function decidePayouts(world: World): Promise<void> {
  const { journal, database } = world;
  for (const schema of database.schemas) {
    const admin = world.admin(schema);
    for (const { id: entry, messageId, code, error } of await admin.listQuarantine({ destination })) {
      const id = messageId!;
      const early = (await database.followed()).find(({ name }) => name.startsWith(`${id} is `));
      journal.expect(promise, early === undefined, `${early?.name} while it is in quarantine`);
      const refusal = await refusalOf(world, admin.decide("discard", entry, decider));
      // A kill can put any payout in doubt.
      const isInDoubt = id.endsWith("-in-doubt") || code === "crashed" || error.includes("may have arrived");
      const detail = `the discard of ${id} (${code}) gets: ${refusal?.code}`;
      journal.expect(promise, refusal?.code === (isInDoubt ? "decision-needs" : undefined), detail);
      const arrived = journal.payouts.get(id) === `paid as ${id}`;
      if (refusal !== undefined)
        await admin.settle(entry, arrived ? { arrived, result: { of: id } } : { arrived }, decider);
      if (!arrived) journal.payouts.set(id, "discarded");
      journal.note(`operator: ${refusal ? "settle" : "discard"} ${id}`);
    }
  }
}
