import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, now, pauseReachMs } from "../protocol.ts";
import { decider } from "./operator.ts";
import { sendSound } from "./producer.ts";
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
