import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, now } from "../protocol.ts";
import { decidePayouts, ownOutbox, requestPayouts } from "./payouts.ts";
import { sendBurst } from "./producer.ts";
import type { World } from "./world.ts";

/**
 * Sends messages with faults, and requests a reminder for each key that has a message left. Some fall due during the next steps.
 * Payouts are requested before and after, so that some end in this step, and some during the next steps.
 */
export async function remind(world: World, random: Random): Promise<string> {
  const { journal, database, setup } = world;
  const [firstTenant = ""] = setup.tenants;
  await requestPayouts(world, firstTenant, undefined);
  const sent = await sendBurst(world, random, { count: 16, keys: "few", faults: true });
  await sleep(500);
  const booked = new Set((await database.bookings()).filter(({ by }) => by === consumer).map(({ id }) => id));
  const open = journal
    .originals()
    .filter(({ acknowledgedAt, body }) => acknowledgedAt !== undefined && !booked.has(body.id));
  const lines = [...Map.groupBy(open, ({ body }) => body.key).values()].slice(-20);
  for (const line of lines) {
    const { tenant, key } = line[0]!.body;
    const outbox = ownOutbox(world, tenant);
    const id = `reminder${journal.reminders.length}`;
    const delayMs = random.pick([0, 200, 3_000]);
    const [dueAt, notBefore] = [now() + delayMs, new Date(Date.now() + delayMs)];
    const client = await database.pool.connect();
    try {
      await client.query("begin");
      await outbox.send(client, { destination: "remind", id, tenant, key, notBefore, json: {} });
      await client.query("commit");
    } finally {
      client.release(true);
    }
    journal.reminders.push({ id, dueAt, earlier: line.map(({ body }) => body.id) });
  }
  await decidePayouts(world);
  const last = lines.at(-1)?.[0]!.body;
  await requestPayouts(world, last?.tenant ?? firstTenant, last?.key);
  return `${sent}; ${lines.length} reminders`;
}
