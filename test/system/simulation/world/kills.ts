import { setTimeout as sleep } from "node:timers/promises";
import type { Random } from "../../../../examples/demo/random.ts";
import type { TestServer } from "../../../support/server.ts";
import { now, points, type Point } from "../protocol.ts";
import type { Member } from "./fleet.ts";
import { sendAlike, sendBurst } from "./producer.ts";
import { settle } from "./settle.ts";
import type { World } from "./world.ts";

/** How long a process may take to come to its point. Then the kill comes from outside. */
const trapMs = 600;
/** Long enough for a source to tell its broker what is settled. Kafka's offsets are committed once a second. */
const overtakingMs = 1_500;

/** Kills a process of the service while messages arrive. */
export async function killProcess(world: World, random: Random): Promise<string> {
  const { member, point, burst } = await aim(world, random);
  await kill(world, member);
  return `process ${member.start.process} ${where(member, point)}, after ${burst}`;
}

/** Kills the process that has a slow message in hand, after later messages of its queue have overtaken it. */
export async function killOvertaken(world: World, random: Random): Promise<string | undefined> {
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  const [slow] = await sendAlike(world, random, 1, { slowUntil: now() + 2 * overtakingMs });
  await world.eventually("a message is delivered", () =>
    slow!.deliveredTo.size > 0 ? undefined : { id: slow!.body.id, detail: "it is not" },
  );
  await sleep(100);
  const burst = await sendBurst(world, random, {
    count: 16,
    way: "orders",
    keys: "many",
    faults: false,
    slowMs: 0,
  });
  await sleep(overtakingMs);
  const member = world.fleet.members.find(({ start }) => slow!.deliveredTo.has(start.process));
  if (member === undefined) return undefined;
  await kill(world, member);
  return `process ${member.start.process} with ${slow!.body.id}, after ${burst}`;
}

async function kill(world: World, member: Member): Promise<void> {
  member.child.kill("SIGKILL");
  await member.ended;
  world.journal.kills.process++;
  await world.ready();
}

/** Kills PostgreSQL while messages arrive, and starts it again. */
export async function killServer(world: World, random: Random): Promise<string | undefined> {
  const { server } = world.stage;
  return server && world.journal.during({ kind: "cut" }, () => killAndRestart(world, random, server));
}

async function killAndRestart(world: World, random: Random, server: TestServer): Promise<string> {
  const { journal, database } = world;
  const { member, point, burst } = await aim(world, random, server.pid);
  // A trap is not left set: the process id may be someone else's later.
  if (point !== undefined && !member.trapped) {
    member.child.kill("SIGKILL");
    await member.ended;
  }
  await server.kill();
  await server.restart();
  journal.kills.server++;
  await world.eventually("the server is back", () =>
    database.pool.query("select").then(
      () => undefined,
      (error: Error) => ({ detail: error.message }),
    ),
  );
  await world.ready();
  return `PostgreSQL ${where(member, point)}, after ${burst}`;
}

/** Kills the broker while messages are in flight, and starts it again. */
export async function killBroker(world: World, random: Random): Promise<string | undefined> {
  const { broker, journal } = world;
  if (broker.crash === undefined) return undefined;
  await world.ready();
  const burst = await sendBurst(world, random);
  journal.kills.broker++;
  await journal.during({ kind: "broker" }, broker.crash);
  await world.eventually("the broker is back", () =>
    broker.check(Object.values(world.queues)).then(
      () => undefined,
      (error: Error) => ({ detail: error.message }),
    ),
  );
  return `after ${burst}`;
}

/** Sends a burst, and resolves at the moment for a kill. Most often a process has then done it, at a point of its work. */
async function aim(
  world: World,
  random: Random,
  victim?: number,
): Promise<{ member: Member; point: Point | undefined; burst: string }> {
  await world.ready();
  const member = random.pick(world.fleet.members);
  const point = random.chance(0.7) ? random.pick(points) : undefined;
  const sprung = point === undefined ? [] : [world.fleet.setTrap(member, { point, victim })];
  const burst = await sendBurst(world, random);
  await Promise.race([...sprung, member.ended, sleep(point === undefined ? random.whole(0, 60) : trapMs)]);
  return { member, point, burst };
}

const where = ({ trapped }: Member, point: Point | undefined): string =>
  trapped && point !== undefined ? `at "${point}"` : "from outside";
