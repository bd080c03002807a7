import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import { consumer, producer } from "../protocol.ts";
import { decider } from "./operator.ts";
import { redrive } from "./producer.ts";
import type { World } from "./world.ts";

const thirtyDaysMs = 30 * 86_400_000;

/** Runs the cleanup, a rotation and a purge, with the usual retention. */
export async function cleanUp(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const { core, retention } = world.release.product;
  const store = world.store(random.pick(world.database.schemas));
  const { identities } = await retention.createCleanup({ store }).once();
  // A rotation is refused until each consumer has reported its retention.
  const { ended } = await retention.rotate(store).catch((error: unknown) => {
    if (!(error instanceof core.InboxError) || !/window/.test(error.message)) throw error;
    return { ended: "refused" };
  });
  const purged = await core.createAdmin({ store }).purge({ decidedBeforeMs: 0 }, decider);
  for (const { decision } of purged > 0 ? world.journal.sent.values() : [])
    if (decision?.kind === "repair") decision.isPurged = true;
  return `${identities} ids deleted, rotation: ${ended}, ${purged} entries purged`;
}

/** Deletes all ids that the product lets go, as if the retention had passed, and then redrives old messages. */
export async function forget(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded || !world.setup.forgets) return undefined;
  const store = world.store(world.database.schemas.at(-1));
  const { core, retention } = world.release.product;
  const admin = core.createAdmin({ store });
  world.journal.forgettings++;
  await admin.setWindow({ consumer, producer }, 1, decider);
  let deleted = 0;
  // Nothing is deleted before all sources have reported progress, which a fault may prevent.
  for (let tries = 0; tries < 5 && deleted === 0; tries++) {
    await sleep(300);
    deleted = (await retention.createCleanup({ store }).once()).identities;
  }
  await admin.setWindow({ consumer, producer }, thirtyDaysMs, decider);
  world.journal.deletedIds += deleted;
  return `${deleted} ids deleted, then ${await redrive(world, random)}`;
}
