import type { Random } from "../../../../examples/demo/random.ts";
import { consumer } from "../protocol.ts";
import type { Release } from "../release.ts";
import { sendAlike, sendBacklog, sendBurst } from "./producer.ts";
import { waitingRows } from "./settle.ts";
import type { World } from "./world.ts";

/** Migrates the schemas to the release under test, unless that is done. */
export async function migrate(world: World): Promise<string | undefined> {
  if (world.release.name === world.plan.release) return undefined;
  const release = await world.stage.release(world.plan.release);
  await world.database.migrate(release.product);
  world.release = release;
  return `to ${release.name}`;
}

/** Replaces one process of the old release. */
export async function deploy(world: World): Promise<string | undefined> {
  await migrate(world);
  const replica = world.deployed.findIndex((release) => release !== world.release);
  if (replica === -1) return undefined;
  world.deployed[replica] = world.release;
  await world.restart(replica);
  return `replica ${replica}`;
}

/** Replaces all processes of the old release, in the middle of a backlog. */
export async function move(world: World, random: Random): Promise<string | undefined> {
  await migrate(world);
  return replaceAll(world, random, world.release);
}

/** Goes back to the old release in the same way. The schemas stay as they are. */
export async function moveBack(world: World, random: Random): Promise<string | undefined> {
  if (world.setup.from === undefined) return undefined;
  return replaceAll(world, random, await world.stage.release(world.setup.from));
}

async function replaceAll(world: World, random: Random, release: Release): Promise<string | undefined> {
  const { deployed, setup } = world;
  if (deployed.every((one) => one === release)) return undefined;
  await sendBacklog(world, random);
  // Each way leaves stored messages or entries in quarantine to the other release.
  const asksForMs = setup.maxElapsedMs === undefined ? 2_500 : undefined;
  for (const way of setup.ways) {
    await sendAlike(world, random, 2, { way, nature: "hesitant", asksForMs });
    await sendBurst(world, random, { count: 6, way, faults: true });
  }
  for (const replica of deployed.keys()) {
    deployed[replica] = release;
    await world.restart(replica);
  }
  const stored = await waitingRows(world, { consumer });
  const open = world.journal.originals().filter(({ acknowledgedAt }) => acknowledgedAt === undefined);
  return `to ${release.name}, with ${stored.length} messages stored and ${open.length} not acknowledged`;
}
