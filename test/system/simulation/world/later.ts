// The steps `ticks` and `timers`. Their routes and oracles are in test/system/later.
import type { Random } from "../../../../examples/demo/random.ts";
import type { Query } from "../../later/runs.ts";
import { tickProducer, Ticks, type ScheduledRoute } from "../../later/schedules.ts";
import { timerFaults, visitMessages } from "../../later/timers.ts";
import { consumer } from "../protocol.ts";
import { isSuccess, post } from "./fleet.ts";
import { killProcess, killServer } from "./kills.ts";
import { decider } from "./operator.ts";
import type { Missing, World } from "./world.ts";

const ticksPromise = "each tick that is owed runs once, in order";
const timersPromise = "a timer runs as its last call says, with its message's key";
const routes: readonly ScheduledRoute[] = ["changed", "every", "latest"];

const queryOf =
  ({ database }: World): Query =>
  async <Row extends object>(text: string) =>
    (await database.pool.query<Row>(text)).rows;

const ticksOf = (world: World): Ticks =>
  new Ticks(queryOf(world), { inbox: world.name, runs: world.name }, world.tickHour);

const missingOf = (faults: readonly string[]): Missing =>
  faults.length === 0 ? undefined : { detail: faults.join("; ") };

const kill = async (world: World, random: Random): Promise<string> =>
  (random.chance(0.3) && (await killServer(world, random))) || killProcess(world, random);

/** Changes the expression in a rolling deployment, while ticks are owed. More are missed before a kill, and one of them goes to quarantine. */
export async function missTicks(world: World, random: Random): Promise<string | undefined> {
  if (world.paused || world.hasMovedTicks) return undefined;
  const ticks = ticksOf(world);
  const miss = (route: ScheduledRoute): Promise<void> =>
    world.eventually(ticksPromise, async () =>
      (await ticks.miss(route)) ? undefined : { detail: `${route} is not declared` },
    );
  await miss("changed");
  world.hasMovedTicks = true;
  for (const replica of world.fleet.members.keys()) await world.restart(replica);
  await miss("every");
  await miss("latest");
  const killed = await kill(world, random);
  await world.eventually(ticksPromise, async () => missingOf(await ticks.faults(routes, false)));
  const admin = world.admin();
  await admin.decideMany("retry", { consumer, producer: tickProducer }, { ...decider, expected: 1 });
  await world.eventually(ticksPromise, async () => missingOf(await ticks.faults(routes, true)));
  return `with a kill of ${killed}`;
}

/** Sends both rounds of messages about visits, each before a kill. */
export async function setTimers(world: World, random: Random): Promise<string | undefined> {
  if (world.paused || world.journal.stepsDone.has("timers")) return undefined;
  const killed: string[] = [];
  for (const round of ["first", "second"] as const) {
    for (const message of visitMessages(round))
      await world.eventually("a process starts", async () =>
        isSuccess(await post(random.pick(world.fleet.members), `/visits/${round}`, JSON.stringify(message)))
          ? undefined
          : { detail: `${message.id} is not accepted` },
      );
    killed.push(await kill(world, random));
    await world.eventually(timersPromise, async () =>
      missingOf(await timerFaults(queryOf(world), world.name, round)),
    );
  }
  return `with kills of ${killed.join(", and of ")}`;
}

/** The later steps must have added no run. Call it when nothing waits any more. */
export async function checkLater(world: World): Promise<void> {
  const { journal } = world;
  if (journal.stepsDone.has("ticks")) {
    const faults = await ticksOf(world).faults(routes, true);
    journal.expect(ticksPromise, faults.length === 0, faults.join("; "));
  }
  if (journal.stepsDone.has("timers")) {
    const waiting = await world.admin().listWaiting({ destination: "alarm" });
    const faults = [
      ...(await timerFaults(queryOf(world), world.name, "second")),
      ...waiting.map(({ messageId }) => `${messageId} still waits`),
    ];
    journal.expect(timersPromise, faults.length === 0, faults.join("; "));
  }
}
