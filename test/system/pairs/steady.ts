// The course of a case with troubles: they hit some letters, and ordinary traffic goes on beside them.
import { setTimeout as sleep } from "node:timers/promises";
import { troubles, type TroubleName } from "./lists/troubles.ts";
import { deliver, repeat } from "./world/traffic.ts";
import type { World } from "./world/world.ts";

const roundMs = 400;
/** Longer than any retry waits. */
const dueMinutes = 12;

async function sendSteadily(world: World, signal: AbortSignal): Promise<void> {
  for (; !signal.aborted; await sleep(roundMs))
    for (const tenant of world.services.tenants)
      void deliver(world, Object.assign(world.journal.writeExtra("steady", 1)[0]!, { tenant }));
}

/** Waits until each letter is booked, and its effect has arrived. No operator helps. */
async function awaitAll(world: World): Promise<void> {
  const { journal, oracle, operator, database } = world;
  await oracle.eventually("nothing is lost", 1_000, async () => {
    const quarantined = (await operator.quarantined()).map(({ messageId }) => messageId);
    if (quarantined.length > 0)
      return (oracle.fail("no good letter reaches quarantine", quarantined.join()), []);
    const booked = (await database.bookings()).map(({ id }) => id);
    const done = world.has("effects") ? journal.effects : new Set(booked);
    if (new Set(booked).size < booked.length)
      oracle.fail("nothing is applied twice", "a letter has two bookings");
    const left = journal.letters.filter(({ id }) => !done.has(id));
    // Leases would run out under a running call.
    if (left.length > 0 && world.services.isIdle) await operator.letPass(dueMinutes);
    return left.length > 0 ? [`${left.length} letters are not done, such as ${left[0]!.id}`] : [];
  });
}

export async function playTroubles(world: World, chosen: readonly TroubleName[]): Promise<void> {
  const { journal, oracle, fleet, services } = world;
  await fleet.deploy({});
  await deliver(world, journal.writeExtra("first", 1)[0]!);
  journal.enter("during");
  const traffic = new AbortController();
  const sending = sendSteadily(world, traffic.signal);
  try {
    for (const name of chosen) {
      journal.note(`${name} begins`);
      await troubles[name].play(world);
    }
  } finally {
    traffic.abort();
    services.faults.clear();
  }
  await sending;
  journal.enter("after");
  await oracle.awaitAnswers();
  await repeat(world, journal.letters);
  await awaitAll(world);
  // No handler times out in these cases, and no connection is lost.
  if (services.overlaps.size > 0)
    oracle.fail("two runs of a letter never overlap", [...services.overlaps].join());
}
