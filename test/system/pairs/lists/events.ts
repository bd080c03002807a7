// The second list: what happens to the service. A case has two events. They begin in this order, and end in the reverse
// order, unless the first holds the second back.
import { setTimeout as sleep } from "node:timers/promises";
import { checkCleaned, clean, leaveOldRows } from "../world/cleanup.ts";
import { checkGrowth } from "../oracle/cost.ts";
import { checkResent } from "../oracle/sent-history.ts";
import { correct, killCorrection } from "../world/corrections.ts";
import { askForErasure, erase, eraseAll } from "../world/erasures.ts";
import { checkGivenUp, giveUp, sendHopeless } from "../world/give-up.ts";
import type { Run } from "../world/journal.ts";
import { ticks, timers } from "../world/later.ts";
import { ownRoutes } from "../world/own-routes.ts";
import { restoreService, sendToBrokenType, sendToDownService } from "../world/partial-failures.ts";
import { rekey, retireKey } from "../world/rekey.ts";
import { finishRepair, repair, sendFaulty } from "../world/repairs.ts";
import { destination } from "../world/service.ts";
import { burst, prepareBurst, sendOthers, waitFor } from "../world/traffic.ts";
import type { World } from "../world/world.ts";
import { renewal } from "../world/renewal.ts";
import { settling } from "../world/settling.ts";
import { cancelWrongMails } from "../world/wrong-mails.ts";
import { noResults, noRuns, outages, pauseMs, type Event } from "./entry.ts";

/** The cleanup deletes the letters of 70 days ago, so a command must not ask the history for them. */
const sinceCleanup = (world: World): readonly string[] =>
  world.has("cleanup") ? ["--since", new Date(Date.now() - 60 * 86_400_000).toISOString()] : [];

/** Long enough for a schema to count as silent. */
export const lockMs = 12_000;

function pause(finding: string, part: (world: World) => readonly string[]): Event {
  return {
    heldBackBy: outages,
    async begin(world) {
      await world.operator.must("pause", ...part(world), "--why", "a trial");
      await world.operator.expectFinding("a pause", new RegExp(finding));
      await sleep(pauseMs);
    },
    end: (world) => world.operator.must("resume", ...part(world), "--why", "it is over"),
  };
}

const lock = (name: string, tables: (world: World) => Promise<readonly string[]>): Event => ({
  begin: async (world) => world.database.lock(name, await tables(world)),
  meanwhile: () => sleep(lockMs),
  end: (world) => world.database.unlock(name),
});

/** A tenant's requests are answered while another schema's queue is locked. */
async function lockOtherQueue(world: World): Promise<void> {
  if (!world.has("many-schemas") || !world.isHttp) return;
  await world.database.lock("other", ["inbox.waiting"]);
  await sendOthers(world);
  await world.oracle.awaitAnswers();
  await world.database.unlock("other");
}

const hasRun = ({ journal }: World): boolean =>
  journal.runs.some(({ phase, end }) => phase === "during" && end !== "broken");

/** A correction needs three applied letters. `accept` only stores them, and without a worker those that failed still wait. */
const correcting: Event = {
  needs: ["history"],
  async prepare(world) {
    if (world.has("accept") || (await world.database.bookings()).length < 3) await world.fleet.drain();
  },
};

/** A failure of some types. Its letters follow the usual traffic, once the other event lets handlers work. */
const partial = (how: Run["end"], send: (world: World) => Promise<void>): Event => ({
  heldBackBy: noResults,
  hasHappened: ({ journal }) => journal.runs.some(({ end }) => end === how),
  async meanwhile(world, traffic) {
    await traffic;
    if (!world.journal.spans.some(({ event, to }) => to === Infinity && noResults.includes(event)))
      await send(world);
  },
});

export const events = {
  "rename-consumer": {
    // The recipe needs `route.processInTransaction`.
    since: "0.13.0",
    needs: ["ids"],
    end: (world) => world.operator.awaitBackground().then(() => world.fleet.deploy({ name: "store" })),
  },
  repair: {
    heldBackBy: outages,
    begin: sendFaulty,
    command: repair,
    end: finishRepair,
  },
  "pause-consumer": pause("consumer-paused", ({ release }) => [release.name]),
  "pause-route": pause("part-paused", ({ release }) => ["--route", release.route]),
  "pause-destination": {
    ...pause("part-paused", () => ["--destination", destination]),
    needs: ["effects"],
    heldBackBy: noResults,
  },
  "rename-route": { end: (world) => world.fleet.deploy({ route: "purchases" }) },
  "broken-release": {
    heldBackBy: [...noRuns, "stop"],
    hasHappened: ({ journal }) => journal.runs.some(({ end }) => end === "broken"),
    begin: (world) => world.fleet.deploy({ isBroken: true }),
    end: (world) => world.fleet.deploy({ isBroken: false }),
  },
  "broken-type": {
    ...partial("broken type", sendToBrokenType),
    begin: (world) => world.fleet.deploy({ brokenType: "updated" }),
    end: (world) => world.fleet.deploy({ brokenType: undefined }),
  },
  "service-down": {
    ...partial("unavailable", sendToDownService),
    begin: async (world) => (world.isServiceDown = true),
    end: restoreService,
  },
  "history-apply": {
    heldBackBy: outages,
    needs: ["history"],
    begin: (world) => world.fleet.deploy({ takesRefunds: true }),
    command(world): Promise<unknown> {
      const route = world.has("own-routes", "settle", "ticks", "timers")
        ? ["--route", world.release.route]
        : [];
      return world.operator.untilDone(
        "history",
        "apply",
        ...route,
        ...sinceCleanup(world),
        "--at-most",
        "9",
        "--why",
        "refunds",
      );
    },
  },
  "cancel-by-filter": { since: "0.9.0", needs: ["effects"], heldBackBy: outages, command: cancelWrongMails },
  // It gives the destination a history itself, so that it can meet a route's history too.
  resend: {
    since: "0.10.0",
    needs: ["effects"],
    ownCases: ["stripe", "source"],
    heldBackBy: outages,
    prepare: (world) => world.fleet.drain(),
    command(world): Promise<unknown> {
      const inSchema = world.has("many-schemas") ? ["--schema", world.schemas.at(-1)!] : [];
      const filter = ["--destination", destination, ...inSchema, ...sinceCleanup(world)];
      return world.operator.untilDone("history", "resend", ...filter, "--at-most", "999", "--why", "lost");
    },
    finally: checkResent,
  },
  renewal: {
    since: "0.11.0",
    needs: ["effects"],
    ownCases: ["stripe", "source"],
    heldBackBy: outages,
    ...renewal,
  },
  "own-routes": {
    since: "0.13.0",
    ownCases: ["stripe", "source", "github,broken-type", "accept,many-schemas,payload-keys,repair"],
    excludes: { "rename-consumer": "a reminder waits only for the messages of the consumer that gets it" },
    heldBackBy: outages,
    ...ownRoutes,
  },
  settle: {
    since: "0.14.0",
    ownCases: ["stripe", "source", "accept,many-schemas,payload-keys,stop"],
    excludes: {
      "rename-consumer": "the result route belongs to one name",
    },
    heldBackBy: outages,
    ...settling,
  },
  ticks: {
    since: "0.14.0",
    ownCases: ["stripe", "source", "github,replicas,payload-keys,pause-consumer"],
    refusedWith: { "many-schemas": /A schedule needs one schema/ },
    excludes: {
      function: "nothing stores a tick",
      "rename-consumer": "the former consumer of a case would keep its schedules",
    },
    heldBackBy: outages,
    ...ticks,
  },
  timers: {
    since: "0.14.0",
    ownCases: ["stripe", "source", "accept,many-schemas,payload-keys,stop"],
    excludes: { "rename-consumer": "a timer waits only for the messages of the consumer that gets it" },
    heldBackBy: outages,
    ...timers,
  },
  "give-up": {
    since: "0.12.0",
    ownCases: ["stripe", "source"],
    heldBackBy: outages,
    begin: sendHopeless,
    command: giveUp,
    finally: checkGivenUp,
  },
  "failing-destination": {
    needs: ["effects"],
    heldBackBy: [...noResults, "pause-destination", "function"],
    hasHappened: ({ failuresDue }) => failuresDue < 2,
    begin: async (world) => Object.assign(world, { isDestinationDown: true, failuresDue: 2 }),
    meanwhile: () => sleep(3_000),
    end: async (world) => (world.isDestinationDown = false),
  },
  burst: { heldBackBy: [...outages, "stop"], prepare: prepareBurst, meanwhile: burst, finally: checkGrowth },
  rekey: {
    since: "0.9.0",
    needs: ["payload-keys"],
    heldBackBy: outages,
    begin: async (world) => (world.keyIds = ["k2", "k1"]),
    command: rekey,
    finally: retireKey,
  },
  erasure: { heldBackBy: outages, command: erase, finally: eraseAll },
  "erasure-by-handler": {
    heldBackBy: noResults,
    hasHappened: ({ journal }) =>
      journal.runs.some(({ letter, end }) => letter.trait === "erases" && end !== "broken"),
    meanwhile: askForErasure,
  },
  cleanup: { heldBackBy: outages, longAgo: leaveOldRows, command: clean, finally: checkCleaned },
  "killed-correction": { ...correcting, begin: killCorrection, leaves: /replay|correction/ },
  correction: { ...correcting, begin: correct },
  stop: {
    async meanwhile(world) {
      const { journal, fleet, operator, job } = world;
      const canRun =
        !job.names.some((name) => [...noRuns, "broken-release"].includes(name)) && !world.onlyStores;
      if (canRun) await waitFor(() => hasRun(world), 60_000);
      await waitFor(() => journal.runs.some(({ letter }) => letter.trait === "large"), 1_000);
      operator.inBackground(fleet.stop());
    },
    end: (world) => world.fleet.deploy({}),
  },
  "locked-table": {
    ...lock("table", async () => ["public.booking"]),
    heldBackBy: [...noRuns, "broken-release"],
    hasHappened: hasRun,
  },
  "locked-schema": {
    ...lock("schema", ({ database, schemas }) => database.tablesOf(schemas.slice(-1))),
    heldBackBy: ["silent-database"],
    finally: lockOtherQueue,
  },
  "read-only-database": {
    heldBackBy: ["locked-schema", "silent-database"],
    begin: (world) => world.database.setReadOnly(true),
    end: (world) => world.database.setReadOnly(false),
  },
  "silent-database": {
    begin: async (world) => world.database.line.setSilent(true),
    meanwhile: (world, traffic) => traffic.then(() => world.oracle.awaitRefusals()),
    end: async (world) => world.database.line.setSilent(false),
  },
} satisfies Record<string, Event>;

export type EventName = keyof typeof events;

/** An event of a case. */
export type Chosen = Event & { readonly name: EventName };
