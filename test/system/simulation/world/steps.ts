import type { InboxError } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import type { StepKind } from "../history.ts";
import { consumer, destinationNames, now, schemaOf, type EffectBody } from "../protocol.ts";
import { givenId } from "../service/application.ts";
import type { Mood } from "./destinations.ts";
import { killBroker, killProcess, killServer } from "./kills.ts";
import { decide, decider } from "./operator.ts";
import { redrive, sendBurst } from "./producer.ts";
import { replayHistory } from "./replay.ts";
import { cleanUp, forget } from "./retention.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** Resolves with what it did, or with `undefined` if it cannot be done now. */
type Action = (world: World, random: Random) => Promise<string | undefined> | string;

const moods: readonly Mood[] = ["hanging", "hanging", "hanging", "down", "busy", 400, 403, 500, 502];

/** What each kind of step does. None of them knows about any other. */
export const actions: Readonly<Record<StepKind, Action>> = {
  send: sendBurst,
  redrive,
  kill: killProcess,
  "kill-server": killServer,
  "kill-broker": killBroker,
  cleanup: cleanUp,
  forget,
  request,
  rename,
  migrate,
  deploy,
  pause: (world) => setPause(world, !world.paused),
  handler: (world) => setBroken(world, !world.broken),
  decide: async (world, random) => `${await decide(world, random, false)} entries`,

  async lock(world, random) {
    await world.ready();
    const locked = world.database.lockBookings(random.whole(4, 10));
    const [sent] = await Promise.all([sendBurst(world, random, { count: 40, keys: "many" }), locked]);
    return `the application locks its table; ${sent}`;
  },

  async settle(world) {
    if (!world.upgraded) return undefined;
    await settle(world);
    return "all that can go on is done";
  },

  async restart(world, random) {
    const replica = random.whole(0, world.setup.replicas - 1);
    await restart(world, replica);
    return `replica ${replica}`;
  },

  async cut({ database, name, journal }) {
    journal.cuts++;
    const cut = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1";
    return `${(await database.pool.query(cut, [name])).rowCount} connections`;
  },

  destination({ destinations }, random) {
    const name = random.pick(destinationNames);
    destinations.become(
      name,
      destinations.moods[name] !== "well" && random.chance(0.6) ? "well" : random.pick(moods),
    );
    return `${name} is ${destinations.moods[name]}`;
  },

  async replay(world, random) {
    const { protect, tenants } = world.setup;
    return world.upgraded && protect === "ids" && tenants.length === 0
      ? replayHistory(world, random)
      : undefined;
  },
};

export function setBroken(world: World, broken: boolean): string {
  world.broken = broken;
  if (broken) world.breaks++;
  world.fleet.tell({ broken });
  return broken ? "breaks" : "heals";
}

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
  world.pauses.push({ firstProcess: world.processes + 1, endedAt: Infinity });
  return "begins";
}

async function restart(world: World, replica: number): Promise<void> {
  await world.ready();
  const member = world.fleet.members[replica]!;
  member.child.kill("SIGTERM");
  await world.eventually("a process stops", () =>
    world.fleet.members[replica] === member ? { detail: `process ${member.start.process}` } : undefined,
  );
  await world.ready();
}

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
  await restart(world, replica);
  return `replica ${replica}`;
}

/** Drains the queue `orders`, replaces it, and retires its source, as docs/pending.md says. */
async function rename(world: World): Promise<string | undefined> {
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  const isDrained = [...world.journal.sent.values()].every(
    ({ way, acknowledgedAt }) => way !== "orders" || acknowledgedAt !== undefined,
  );
  if (!isDrained) return undefined;
  const old = world.sources["orders"]!;
  world.queues["orders"] = await world.createQueue();

  for (const replica of world.fleet.members.keys()) await restart(world, replica);
  for (const schema of world.database.schemas) {
    await world.eventually("a source that is not read can be retired", () =>
      world
        .admin(schema)
        .retireSource(consumer, old, decider)
        .then(
          () => undefined,
          // A killed process counts until its lease ends. A tenant's schema may never have had a message of the source.
          ({ code }: InboxError) => (code === "source-unknown" ? undefined : { detail: code }),
        ),
    );
  }
  // A worker with the old name would keep the source from being retired, so it starts only now.
  world.retired.push(old);
  if (world.setup.ways.length > 1)
    for (const replica of world.fleet.members.keys()) await restart(world, replica);
  return `${old} is retired`;
}

/** Another part of the application requests an effect in a transaction of its own. It names the effect after an order, too. */
async function request(world: World, random: Random): Promise<string | undefined> {
  const { database, journal, name, release } = world;
  const booked = (await database.bookings()).filter(
    ({ by, id }) => by === consumer && !journal.requested.some(({ of }) => of === id),
  );
  if (!world.upgraded || booked.length === 0) return undefined;
  const { id } = random.pick(booked);
  const { tenant, effects } = journal.originals().find(({ body }) => body.id === id)!.body;
  const destination = effects[0]?.destination ?? "mail";
  const effect: EffectBody = { destination, odd: false, lifetimeMs: undefined, of: id, by: "web" };
  const outbox = release.product.core.createOutbox({
    store: world.store(schemaOf(name, tenant)),
    producer: "web",
  });
  const client = await database.pool.connect();
  try {
    await client.query("begin");
    await outbox.send(client, { id: givenId(id, consumer), tenant, destination, json: effect });
    await client.query("commit");
    journal.requested.push(effect);
    return `${destination} for ${id}`;
  } catch (error) {
    await client.query("rollback");
    if ((error as { code?: string }).code !== "effect-conflict") throw error;
    return `${destination} for ${id} is refused`;
  } finally {
    client.release();
  }
}
