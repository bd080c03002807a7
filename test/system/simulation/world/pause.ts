import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { missedPause } from "../check/excuses.ts";
import { consumer, destinationNames, now, pauseReachMs, routeName } from "../protocol.ts";
import { decider } from "./operator.ts";
import { sendBurst, sendSound } from "./producer.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** Pauses or resumes the consumer. Resolves with `undefined` if nothing changes. */
export async function setPause(world: World, paused: boolean): Promise<string | undefined> {
  if (!world.upgraded || paused === world.paused) return undefined;
  if (!paused) {
    world.pauses.at(-1)!.endedAt = now();
    await world.admin().resume(consumer, decider);
    return "ends";
  }
  // A consumer can be paused once it has used the inbox.
  await world.eventually("a consumer is listed", async () =>
    (await world.admin().consumers()).some((state) => state.consumer === consumer)
      ? undefined
      : { detail: consumer },
  );
  await world.admin().pause(consumer, decider);
  world.pauses.push({ firstProcess: world.processes + 1, begunAt: now(), endedAt: Infinity });
  return "begins";
}

/**
 * Pauses one route and one destination while messages come. Nothing may run or be sent there, also after a restart, and another route
 * must go on. What was held back is owed after the resume, like everything else.
 */
export async function pauseParts(world: World, random: Random): Promise<string | undefined> {
  const { database, journal, setup } = world;
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  await world.ready();
  // What a scheduled call says about the next one is checked for the accepted messages.
  const way = random.pick(setup.ways.filter((one) => !(setup.scheduled && one === "accept")));
  const destination = random.pick(destinationNames);
  const parts = [{ consumer, route: routeName(way) }, { destination }];
  const sendByEachWay = async (): Promise<void> => {
    for (const way of setup.ways)
      await sendBurst(world, random, { count: 12, way, keys: "many", faults: false, viewed: 0, odd: 0 });
  };
  await sendByEachWay();
  // A part can be paused once a process has reported it.
  for (const part of parts)
    await world.eventually("a consumer is listed", () =>
      world
        .admin()
        .pause(part, decider)
        .then(
          () => undefined,
          (error: Error) => ({ detail: error.message }),
        ),
    );
  const begunAt = now();
  await sleep(pauseReachMs);
  if (setup.queue !== "auto-delete" && random.chance(0.5)) await world.restart(0);
  const sentAt = now();
  await sendByEachWay();
  if (setup.ways.length > 1)
    await world.eventually("other routes go on beside a paused one", async () =>
      (await database.bookings()).some((one) => one.at > sentAt && one.way !== way)
        ? undefined
        : { detail: `nothing is applied beside ${way}` },
    );
  await sleep(1_500);
  const isInPause = ({ at, process }: { readonly at: number; readonly process: number }): boolean =>
    at > begunAt + pauseReachMs && missedPause(journal, process, begunAt, at).length === 0;
  const booking = (await database.bookings()).find(
    (one) => one.by === consumer && one.way === way && isInPause(one),
  );
  journal.expect(
    "a paused route applies nothing",
    booking === undefined,
    `process ${booking?.process} did`,
    booking?.id,
  );
  const call = journal.calls.find((one) => one.effect.destination === destination && isInPause(one));
  journal.expect(
    "a paused destination gets nothing",
    call === undefined,
    `process ${call?.process} sent`,
    call?.effect.of,
  );
  for (const part of parts) await world.admin().resume(part, decider);
  await settle(world);
  return `${way} and ${destination}`;
}

/** The application's queries fill each pool. Messages come, a pause begins, and more messages come. Only then are the pools free again. */
export async function pauseWithBusyPool(world: World, random: Random): Promise<string | undefined> {
  const { database, fleet, journal, name, setup } = world;
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  await world.ready();
  const sendByEachWay = async (): Promise<void> => {
    for (const way of setup.ways) await sendSound(world, random, way);
  };
  await journal.during({ kind: "busy pool" }, () =>
    database.withLock(name, async () => {
      fleet.tell({ fillsPool: name });
      await sleep(300);
      await sendByEachWay();
      await setPause(world, true);
      await sleep(pauseReachMs);
      await sendByEachWay();
      await sleep(300);
    }),
  );
  await sleep(1_500);
  await setPause(world, false);
  return "a pause begins and ends";
}
