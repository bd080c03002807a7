// The events `ticks` and `timers`. Their routes and oracles are in test/system/later.
import * as product from "transactional-inbox";
import type { ConsumerDefinition } from "transactional-inbox";
import type { Query } from "../../later/runs.ts";
import { cronAt, farHour, scheduledRoutes, Ticks } from "../../later/schedules.ts";
import { timerFaults, timerParts, visitMessages } from "../../later/timers.ts";
import { outages, type Event } from "../lists/entry.ts";
import { tenant } from "./journal.ts";
import type { World } from "./world.ts";

const schema = "public";
const hour = farHour();
const ticksPromise = "each tick that is owed runs once, in order";
const timersPromise = "a timer runs as its last call says, with its message's key";

const queryOf =
  ({ database }: World): Query =>
  (text) =>
    database.rows(text);

const ticksOf = (world: World): Ticks => new Ticks(queryOf(world), { inbox: "inbox", runs: schema }, hour);

const isAway = ({ journal }: World): boolean =>
  journal.spans.some(({ event, to }) => to === Infinity && outages.includes(event));

/** What the service has in a case with one of these events. */
export function laterPartsOf(world: World): Required<Pick<ConsumerDefinition, "routes" | "destinations">> {
  const { routes, destinations = {} } = world.has("timers") ? timerParts(product, schema) : {};
  const cron = cronAt(hour, world.release.hasMovedTicks === true);
  const deadLetters = world.has("dead-letters", "letter-headers");
  return {
    routes: { ...routes, ...(world.has("ticks") && scheduledRoutes(product, { cron, schema, deadLetters })) },
    destinations,
  };
}

/** The expression changes during downtime. Further ticks are missed while the other event lasts. The doctor leads the operator to the one in quarantine. */
export const ticks: Event = {
  async longAgo(world) {
    await world.fleet.stop();
    await ticksOf(world).miss("changed");
    await world.fleet.deploy({ hasMovedTicks: true });
    await world.oracle.eventually(ticksPromise, 400, () => ticksOf(world).faults(["changed"], false));
  },
  async meanwhile(world) {
    if (isAway(world)) return;
    for (const route of ["every", "latest"] as const) await ticksOf(world).miss(route);
  },
  async finally(world) {
    for (const fault of await ticksOf(world).faults(["changed", "every", "latest"], true))
      world.oracle.fail(ticksPromise, fault);
  },
};

async function sendVisits(world: World, round: "first" | "second"): Promise<void> {
  const route = world.operator.consumer.route("visits");
  for (const message of visitMessages(round))
    await route[round === "first" ? "accept" : "process"]({ ...message, tenant });
}

async function checkTimers(world: World, round: "first" | "second"): Promise<void> {
  await world.fleet.drain();
  await world.oracle.eventually(timersPromise, 400, () => timerFaults(queryOf(world), schema, round));
}

/** The first round comes while the other event lasts. */
export const timers: Event = {
  meanwhile: async (world) => isAway(world) || sendVisits(world, "first"),
  async finally(world) {
    await checkTimers(world, "first");
    await sendVisits(world, "second");
    await checkTimers(world, "second");
  },
};
