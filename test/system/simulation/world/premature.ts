import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, now, storeAfterMs } from "../protocol.ts";
import { openEntries } from "./operator.ts";
import { prepare } from "./producer.ts";
import { transmitAll } from "./senders.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

const promise = "a stored webhook does not block the event that it needs";

/**
 * Sends three webhooks about one object. The first is slow, so the others are stored. The second fails until the third is booked, as
 * `invoice.paid` does before `invoice.created`. If they had not been stored, the third would be applied without anyone's decision.
 */
export async function sendPremature(world: World, random: Random): Promise<string | undefined> {
  const { database, journal } = world;
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  await world.ready();
  const slow = prepare(world, random, "http", { slowUntil: now() + 4 * storeAfterMs });
  const { key, tenant } = slow.body;
  const cause = prepare(world, random, "http", { key, tenant });
  const { id } = cause.body;
  const premature = prepare(world, random, "http", { key, tenant, nature: "premature", needs: id });
  for (const message of [slow, premature, cause]) {
    await transmitAll(world, [message]);
    await sleep(storeAfterMs / 3);
  }
  await world.eventually(promise, async () => {
    // If the process died before its answer, the route may never have had the event. Someone sends it again, as after any outage.
    if (cause.isAbandoned && cause.refusals === undefined) {
      cause.isAbandoned = false;
      await transmitAll(world, [cause]);
    }
    // A process that stands still can send it to quarantine. Another check judges that.
    const isDone =
      (await database.bookings()).some((row) => row.by === consumer && row.id === id) ||
      (await openEntries(world)).some(({ message }) => message === cause || message === slow);
    return isDone ? undefined : { id, detail: `it waits behind ${premature.body.id}` };
  });
  journal.tested.add(promise);
  return `${premature.body.id} needs ${id}`;
}
