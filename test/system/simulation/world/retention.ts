import { setTimeout as sleep } from "node:timers/promises";
import type { Store } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import { owedEffects } from "../check/effects.ts";
import { endedRetention, forgotten } from "../check/excuses.ts";
import { groupBy } from "../check/group-by.ts";
import { noteEnds } from "../check/own-routes.ts";
import { consumer, dayMs, producer, routeName, schemaOf, timing } from "../protocol.ts";
import { runCommand } from "./commands.ts";
import { declare } from "./declare.ts";
import { effectName, type Sent } from "./journal.ts";
import { decider } from "./operator.ts";
import { redrive, sendAlike } from "./producer.ts";
import { transmitAll } from "./senders.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";
import { resultOf } from "../../../support/failed-call.ts";

const keptPromise = "ids are kept for their retention";
const retentionMs = 30 * dayMs;
/** docs/operations/retention.md: clocks may differ by an hour. */
const skewMs = 3_600_000;

/** Runs the cleanup, a rotation and a purge, with the usual retention. */
export async function cleanUp(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded) return undefined;
  const { core } = world.release.product;
  const store = world.store(random.pick(world.database.schemas));
  const identities = await deleteOldIds(world, store);
  const ended = await tryRotation(world, store);
  if (world.setup.ownRoutes === true) await noteEnds(world);
  const purged = await core.createAdmin({ store }).purge({ decidedBeforeMs: 0 }, decider);
  return `${identities} ids deleted, rotation: ${ended}, ${purged} entries purged`;
}

/** A rotation is refused until each consumer has reported its retention. */
async function tryRotation(world: World, store: Store): Promise<string> {
  const { core, retention } = world.release.product;
  try {
    return (await retention.rotate(store)).ended;
  } catch (error) {
    if (!(error instanceof core.InboxError) || !/window/.test(error.message)) throw error;
    return "refused";
  }
}

/** Closes the ledger's generation, and sends copies of applied messages one by one. A lone message is claimed by other SQL than a batch. */
export async function rotate(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded || world.paused || world.broken) return undefined;
  const { journal, setup, database } = world;
  const applied: Sent[] = [];
  for (const way of setup.ways) applied.push(...(await sendAlike(world, random, 2, { way })));
  await settle(world);
  for (const schema of database.schemas) {
    const mayHelp = async (): Promise<boolean> =>
      ["refused", "busy"].includes(await tryRotation(world, world.store(schema)));
    for (let tries = 1; await mayHelp(); tries++) {
      // A consumer that only a replay has used never gets a retention.
      if (tries === 20) return undefined;
      await sleep(250);
    }
  }
  for (const copy of applied) {
    const before = journal.deliveries;
    await transmitAll(world, [copy]);
    for (let naps = 0; naps < 100 && journal.deliveries === before; naps++) await sleep(50);
    await sleep(100);
  }
  return `${applied.length} lone copies`;
}

async function deleteOldIds(world: World, store: Store): Promise<number> {
  const { journal } = world;
  const printed = await runCommand(world, ["retention", "clean", "--json"], store.schema);
  const cleaned = printed
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as { readonly task: string; readonly deleted: number });
  const identities = cleaned.find(({ task }) => task === "messages")?.deleted ?? 0;
  if (endedRetention(journal).length === 0)
    journal.expect(keptPromise, identities === 0, `${identities} were deleted`);
  else if (identities > 0 && world.setup.protect === "ids") await checkOldestIds(world);
  journal.deletedIds += identities;
  return identities;
}

/** A cleanup that goes too far deletes these first: for each tenant, the id of the oldest booked message that must be remembered. */
async function checkOldestIds(world: World): Promise<void> {
  const { journal, database, name } = world;
  const booked = new Set((await database.bookings()).filter(({ by }) => by === consumer).map(({ id }) => id));
  const kept = journal
    .originals()
    .filter((one) => booked.has(one.body.id) && forgotten(journal, one).length === 0);
  for (const [oldest] of groupBy(kept, ({ body }) => body.tenant)) {
    const { id, tenant } = oldest!.body;
    const [found] = await world.admin(schemaOf(name, tenant)).explain({ id, consumer, producer, tenant });
    journal.expect(keptPromise, found?.state === "applied", `it is booked, and ${found?.state}`, id);
  }
}

/** Deletes all ids that the product lets go, as if the retention had passed, and then redrives old messages. */
export async function forget(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded || !world.setup.forgets) return undefined;
  const store = world.store(world.database.schemas.at(-1));
  const admin = world.release.product.core.createAdmin({ store });
  const event = world.journal.record({ kind: "forget", forgetsBefore: Infinity });
  await admin.setWindow({ consumer, producer }, 1, decider);
  let deleted = 0;
  // Nothing is deleted before all sources have reported progress, which a fault may prevent.
  for (let tries = 0; tries < 5 && deleted === 0; tries++) {
    await sleep(300);
    deleted = await deleteOldIds(world, store);
  }
  await admin.setWindow({ consumer, producer }, retentionMs, decider);
  event.forgetsBefore = world.clock.now();
  await sleep(2);
  return `${deleted} ids deleted, then ${await redrive(world, random)}`;
}

/** Lets days pass in a quiet moment. Only messages with a time may come again after their retention. */
export async function passDays(world: World, random: Random): Promise<string | undefined> {
  const { clock, journal, database, setup } = world;
  if (!clock.isInstalled || world.broken || world.paused) return undefined;
  await settle(world);
  const days = random.pick(setup.forgets ? [1, 20, 40] : [1, 2]);
  for (const { effect } of await owedEffects(world, await database.bookings()))
    if ((effect.delayMs ?? Infinity) < dayMs) journal.matured.add(effectName(effect));
  const jumpMs = days * dayMs;
  const isOld = journal.jumpedMs() + jumpMs >= retentionMs;
  // The horizon moves on with the clock, for less than an hour in a history.
  const forgets = isOld ? { forgetsBefore: clock.now() + jumpMs - retentionMs + 2 * skewMs } : {};
  await journal.during({ kind: "days", jumpMs, ...forgets }, () => clock.jump(jumpMs));
  // All leases have ended. The processes take new ones, and report their progress.
  await sleep(timing.workerLeaseMs);
  const deleted = await deleteOldIds(world, world.store(database.schemas.at(-1)));
  return `${days}, ${deleted} ids deleted, then ${await redrive(world, random)}`;
}

/** Uses the name of a replay as a live consumer, for a second that stands for its retention, and deletes its old ids. */
export async function outliveRetention(world: World, name: string): Promise<number> {
  const store = world.store();
  const route = declare(world, name, {
    routes: { [routeName("orders")]: { handler: () => undefined } },
  }).route(routeName("orders"));
  const use = (): Promise<unknown> =>
    route.process({ producer, id: `live${++world.processes}`, payload: "{}" }).catch(resultOf);
  await use();
  await sleep(2_500);
  await use();
  await world.admin().setWindow({ consumer: name }, 2_000, decider);
  const deleted = await deleteOldIds(world, store);
  await world.admin().setWindow({ consumer: name }, retentionMs, decider);
  return deleted;
}
