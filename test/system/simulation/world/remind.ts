import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, now, schemaOf } from "../protocol.ts";
import { ownDestinationsOf, ownRoutesOf } from "../service/own-routes.ts";
import { declare } from "./declare.ts";
import { sendBurst } from "./producer.ts";
import type { World } from "./world.ts";

/**
 * Sends messages with faults, and requests a reminder for each key that has a message left. Some fall due during the next steps.
 * Each reminder comes with two payouts, of which an operator cancels one.
 */
export async function remind(world: World, random: Random): Promise<string> {
  const { journal, database, name } = world;
  const sent = await sendBurst(world, random, { count: 16, keys: "few", faults: true });
  await sleep(500);
  const booked = new Set((await database.bookings()).filter(({ by }) => by === consumer).map(({ id }) => id));
  const open = journal
    .originals()
    .filter(({ acknowledgedAt, body }) => acknowledgedAt !== undefined && !booked.has(body.id));
  const lines = [...Map.groupBy(open, ({ body }) => body.key).values()].slice(-20);
  const parts = {
    routes: ownRoutesOf({ product: world.release.product, name }),
    destinations: ownDestinationsOf(world.release.product),
  };
  for (const line of lines) {
    const { tenant, key } = line[0]!.body;
    const { outbox } = declare(world, consumer, { ...parts, schema: schemaOf(name, tenant) });
    const id = `reminder${journal.reminders.length}`;
    const delayMs = random.pick([0, 200, 3_000]);
    const [dueAt, notBefore] = [now() + delayMs, new Date(Date.now() + delayMs)];
    const client = await database.pool.connect();
    try {
      await client.query("begin");
      await outbox.send(client, { destination: "remind", id, tenant, key, notBefore, json: {} });
      const payout = { destination: "payouts", tenant, key, json: {} };
      await outbox.send(client, { ...payout, id: `${id}-paid` });
      await outbox.send(client, { ...payout, id: `${id}-wrong`, key: undefined, delayMs: 86_400_000 });
      await client.query("commit");
    } finally {
      client.release(true);
    }
    const wrong = { destination: "payouts", tenant, producer: consumer, id: `${id}-wrong` };
    await world.admin(schemaOf(name, tenant)).cancel(wrong, { by: "operator", why: "a wrong fee" });
    journal.reminders.push({ id, dueAt, earlier: line.map(({ body }) => body.id) });
  }
  return `${sent}; ${lines.length} reminders`;
}
