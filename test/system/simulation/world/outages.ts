// Faults of a destination that last longer than the attempts of an effect, a relay, or many scheduled calls.
import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { lostBeforeOutage } from "../check/excuses.ts";
import { destinationNames, type DestinationName, type EffectBody } from "../protocol.ts";
import { requestMany } from "./application.ts";
import type { Call } from "./journal.ts";
import { decider, noteDecision, openEntries, refusalOf, settleEffect, type Entry } from "./operator.ts";
import { settle, waitingRows } from "./settle.ts";
import type { World } from "./world.ts";

const callsOf = ({ journal }: World, effects: readonly EffectBody[]): Call[] =>
  journal.calls.filter(({ effect }) => effects.some(({ of }) => of === effect.of));

/** A destination answers 500 to everything, for longer than an effect's attempts would last. A replica may restart meanwhile. */
export async function longOutage(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const name = await calmDestination(world, random);
  world.destinations.become(name, "down");
  const effects = await requestMany(world, name, 24);
  await world.eventually("a destination is called", () =>
    callsOf(world, effects).length > 0 ? undefined : { detail: name },
  );
  await letTimePass(world, 3_000);
  if (random.chance(0.5)) await world.restart(0);
  await letTimePass(world, 3_000);
  const lost = (await openEntries(world)).filter(({ effect }) => effect?.by === effects[0]!.by).length;
  world.journal.expect(
    "an outage does not fill the quarantine",
    lost <= lostBeforeOutage(world.setup),
    `${lost} of ${effects.length} effects for ${name} are there`,
  );
  await endFault(world, name);
  return `${name} is down, and gets ${callsOf(world, effects).length} calls`;
}

/** A destination asks for a pause of an hour. Effects that are requested later must wait, whichever relay takes them. */
export async function longRetryAfter(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const destination = await calmDestination(world, random);
  world.destinations.become(destination, "closed");
  await requestMany(world, destination, 2);
  await world.eventually("an answer is recorded", async () =>
    (await waitingRows(world, { destination })).some(({ error }) => error?.includes("429"))
      ? undefined
      : { detail: destination },
  );
  await letTimePass(world, 1_500);
  if (!world.setup.newInstances) await world.restart(0);
  const later = await requestMany(world, destination, 8);
  await letTimePass(world, 1_500);
  const early = callsOf(world, later);
  world.journal.expect(
    "the next relay waits too",
    early.length === 0,
    `process ${early[0]?.process} called ${destination} in the hour that it had asked for`,
  );
  await endFault(world, destination, { restarts: !world.setup.scheduled });
  return `${destination} asks for an hour`;
}

/** A destination carries an effect out, and answers 500 until the effect is in quarantine. An operator then tries to change its payload, and settles it. */
export async function repairArrived(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const name = await calmDestination(world, random);
  // After a success, one failing effect is not taken for an outage.
  const [first] = await requestMany(world, name, 1);
  await settle(world);
  world.destinations.become(name, "confused");
  const effects = await requestMany(world, name, 1);
  const entryOf = async (): Promise<Entry | undefined> =>
    (await openEntries(world)).find(({ effect }) => effect?.of === effects[0]!.of);
  await world.eventually("an effect that fails while others succeed uses up its attempts", async () =>
    (await entryOf()) === undefined
      ? { detail: `the effect after ${first!.of} is not in quarantine` }
      : undefined,
  );
  world.destinations.become(name, "well");
  if (callsOf(world, effects).length === 0) return undefined;
  const entry = (await entryOf())!;
  const { schema, row, effect } = entry;
  const payload = JSON.stringify({ ...effect, isReplacement: true });
  const refusal = await refusalOf(world, world.admin(schema).repair(row.id, { payload }, decider));
  world.journal.expect(
    "an effect that may have arrived is not repaired",
    refusal?.message.includes("arrived") === true,
    refusal?.message ?? "it was",
    effect!.of,
  );
  noteDecision(world, entry, "discard");
  await settleEffect(world, entry);
  return effect!.of;
}

/** Chooses a destination, and waits until it is well and has nothing to do. */
async function calmDestination(world: World, random: Random): Promise<DestinationName> {
  const name = random.pick(destinationNames);
  world.destinations.become(name, "well");
  await settle(world);
  await world.ready();
  return name;
}

/** Waits for so long. With a schedule, it also waits for five more calls. */
async function letTimePass(world: World, ms: number): Promise<void> {
  const { journal, setup } = world;
  const goal = journal.scheduledCalls + (setup.scheduled ? 5 * setup.replicas : 0);
  await sleep(ms);
  await world.eventually("scheduled calls go on", () =>
    journal.scheduledCalls >= goal ? undefined : { detail: `${journal.scheduledCalls} have ended` },
  );
}

/** Heals the destination, and ends the wait as docs/advanced/destinations.md advises. A running relay keeps a long wait until it `restarts`. */
async function endFault(
  world: World,
  destination: DestinationName,
  { restarts = false } = {},
): Promise<void> {
  const { database, destinations, fleet, journal } = world;
  destinations.become(destination, "well");
  await journal.during({ kind: "hurry" }, async () => {
    for (const schema of database.schemas) await world.admin(schema).retryNow({ destination }, decider);
    for (const replica of restarts ? fleet.members.keys() : []) await world.restart(replica);
  });
  await settle(world);
}
