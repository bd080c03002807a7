import type { Random } from "../../../../examples/demo/random.ts";
import { openEntries } from "./operator.ts";
import { sendAlike, sendSound } from "./producer.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** Five failed messages in a row count as an outage. */
const few = 4;

/** How many messages of the queue `orders` have failed in a running process, and count towards the five. */
async function earlierFailures({ database, fleet, journal }: World): Promise<number> {
  const bookings = await database.bookings();
  const counts = fleet.members.map(({ start }) => {
    const isOwn = ({ process, way }: { process: number; way: string }): boolean =>
      process === start.process && way === "orders";
    const appliedAt = Math.max(...bookings.filter(isOwn).map(({ at }) => at));
    return new Set(journal.failures.filter((one) => isOwn(one) && one.at > appliedAt).map(({ id }) => id))
      .size;
  });
  return Math.max(...counts);
}

/** Sends a few messages that always fail, and nothing else until they are in quarantine. */
export async function sendBadMessages(world: World, random: Random): Promise<string | undefined> {
  // After an outage, a few more failures may keep the handler counted as broken.
  if (!world.upgraded || world.paused || world.breaks > 0) return undefined;
  await settle(world);
  await sendSound(world, random);
  await settle(world);
  const count = few - (await earlierFailures(world));
  if (count < 1) return undefined;
  const bad = await sendAlike(world, random, count, { nature: "stubborn" });
  await world.eventually("a few bad messages are not taken for an outage", async () => {
    const entries = await openEntries(world);
    const { id } = bad.find((one) => !entries.some(({ message }) => message === one))?.body ?? {};
    return id === undefined ? undefined : { id, detail: "it is not in quarantine" };
  });
  return `${bad[0]!.body.id} and ${count - 1} more`;
}
