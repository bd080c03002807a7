// Judges how connections and statements grow with the messages.
import { deliver, repeat } from "../world/traffic.ts";
import type { World } from "../world/world.ts";

const [few, many, copies] = [5, 40, 4];
/** What a replica may use in a second without any message. */
const polling = { connections: 1, roundTrips: 40 };

/** Sends new letters and their duplicates all at once, and counts until they are applied. */
async function costOf(world: World, count: number) {
  const { journal, database, fleet } = world;
  const [{ connections, roundTrips }, { seconds }] = [database.line, journal];
  const letters = journal.writeExtra("load", count);
  const earlier = journal.letters.filter(({ id }) => id.startsWith("load")).slice(0, few);
  const duplicates = Array.from({ length: count * (copies - 1) }, (_, n) => earlier[n % few]!);
  await Promise.all(
    [...letters, ...(world.has("ids") ? duplicates : [])].map((letter) => deliver(world, letter)),
  );
  await repeat(world, letters);
  await fleet.drain();
  return {
    connections: database.line.connections - connections,
    roundTrips: database.line.roundTrips - roundTrips,
    seconds: Math.ceil(journal.seconds - seconds),
  };
}

/**
 * Eight times the letters may take eight times the statements, with a margin of three for letters that must now be stored first.
 * Growth with the square would take 64 times as many. Connections may only fill the pools.
 */
export async function checkGrowth(world: World): Promise<void> {
  const [small, large] = [await costOf(world, few), await costOf(world, many)];
  const { replicas } = world.host;
  const allowed = {
    connections: small.connections + replicas * (20 + polling.connections * large.seconds),
    roundTrips: 3 * (many / few) * small.roundTrips + replicas * polling.roundTrips * large.seconds,
  };
  const detail = JSON.stringify({ [few]: small, [many]: large, allowed });
  world.journal.note(`cost: ${detail}`);
  if (large.connections > allowed.connections || large.roundTrips > allowed.roundTrips)
    world.oracle.fail("the cost grows with the messages", detail);
}
