import type { Random } from "../../../../examples/demo/random.ts";
import { openEntries } from "./operator.ts";
import { sendAlike, sendSound } from "./producer.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** docs/limits.md: five failed messages count as an outage in a process that has applied nothing yet. */
const few = 4;

/** Whether a running process has failed on a source, and has applied nothing of it. A few more failures would then be five. */
async function hasOnlyFailed({ database, fleet, journal }: World): Promise<boolean> {
  const bookings = await database.bookings();
  return journal.failures.some(
    ({ process, way }) =>
      fleet.members.some(({ start }) => start.process === process) &&
      !bookings.some((row) => row.process === process && row.way === way),
  );
}

/** Sends a few messages that always fail, and nothing else until they are in quarantine. */
export async function sendBadMessages(world: World, random: Random): Promise<string | undefined> {
  // After an outage, a few more failures may keep the handler counted as broken.
  if (!world.upgraded || world.paused || world.breaks > 0) return undefined;
  await settle(world);
  await sendSound(world, random);
  await settle(world);
  if (await hasOnlyFailed(world)) return undefined;
  const bad = await sendAlike(world, random, few, { nature: "stubborn" });
  await world.eventually("a few bad messages are not taken for an outage", async () => {
    const entries = await openEntries(world);
    const { id } = bad.find((one) => !entries.some(({ message }) => message === one))?.body ?? {};
    return id === undefined ? undefined : { id, detail: "it is not in quarantine" };
  });
  return `${bad[0]!.body.id} and ${few - 1} more`;
}
