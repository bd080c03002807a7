import { setTimeout as sleep } from "node:timers/promises";
import type { InboxError } from "transactional-inbox";
import type { Random } from "../../../../examples/demo/random.ts";
import type { StepKind } from "../history.ts";
import { consumer, destinationNames, pauseReachMs } from "../protocol.ts";
import { namesake, request } from "./application.ts";
import { sendBadMessages } from "./bad-messages.ts";
import { explain, followAdvice, hurry, rekey } from "./commands.ts";
import type { Mood } from "./destinations.ts";
import { freeze, suspend } from "./freeze.ts";
import { giveUpWaiting } from "./give-up-waiting.ts";
import { giveUp, takeCopies } from "./giving-up.ts";
import { sendIgnoredCopies } from "./ignored-copies.ts";
import { killBroker, killOvertaken, killProcess, killServer } from "./kills.ts";
import { missTicks, setTimers } from "./later.ts";
import { lockSchema } from "./lock-schema.ts";
import { decide, decideMany, decider, openEntries } from "./operator.ts";
import { cancel } from "./cancel.ts";
import { longOutage, longRetryAfter, repairArrived } from "./outages.ts";
import { sendInOwnTransactions } from "./own-transactions.ts";
import { pauseParts, pauseWithBusyPool, setPause } from "./pause.ts";
import { sendPremature } from "./premature.ts";
import { redrive, sendBacklog, sendBurst } from "./producer.ts";
import { remind } from "./remind.ts";
import { renameConsumer } from "./rename-consumer.ts";
import { replayAgain, replayHistory } from "./replay.ts";
import { resend } from "./resend.ts";
import { cleanUp, forget, passDays, rotate } from "./retention.ts";
import { transmitAll } from "./senders.ts";
import { settle } from "./settle.ts";
import { migrate, move, moveBack } from "./upgrade.ts";
import type { World } from "./world.ts";

/** Resolves with what it did, or with `undefined` if it cannot be done now. */
type Action = (world: World, random: Random) => Promise<string | undefined> | string;

const moods: readonly Mood[] = [
  "hanging",
  "silent",
  "silent",
  "down",
  "confused",
  "confused",
  "busy",
  "busy",
  "dropping",
  400,
  400,
  403,
  500,
  502,
];

/** What each kind of step does. None of them knows about any other. */
export const actions: Readonly<Record<StepKind, Action>> = {
  send: sendBurst,
  redrive,
  kill: killProcess,
  "kill-overtaken": killOvertaken,
  "bad-messages": sendBadMessages,
  "kill-server": killServer,
  "kill-broker": killBroker,
  cleanup: cleanUp,
  rotate,
  forget,
  days: passDays,
  freeze,
  suspend,
  "lock-schema": lockSchema,
  premature: sendPremature,
  "give-up": giveUp,
  "take-copies": takeCopies,
  outage: longOutage,
  "retry-after": longRetryAfter,
  "busy-pool": pauseWithBusyPool,
  "pause-parts": pauseParts,
  advice: followAdvice,
  hurry,
  rekey,
  resend,
  remind,
  ticks: missTicks,
  timers: setTimers,
  explain,
  namesake,
  "own-transactions": sendInOwnTransactions,
  "ignored-copies": sendIgnoredCopies,
  "rename-consumer": renameConsumer,
  replay: replayHistory,
  "replay-again": replayAgain,
  request,
  cancel,
  rename,
  migrate,
  move,
  "move-back": moveBack,
  backlog: sendBacklog,
  "repair-effect": repairArrived,

  /** Often the same payloads come again right after the decisions, and the operator decides once more. */
  async decide(world, random) {
    if (!world.setup.rough || !world.upgraded || random.chance(0.4))
      return `${(await decide(world, random, false)).length} entries`;
    const sent = await sendBurst(world, random, { count: 8, faults: true, conflict: 1 });
    await settle(world);
    const payloads = (await openEntries(world)).flatMap(({ message }) => message ?? []);
    const first = await decide(world, random, false);
    await transmitAll(world, payloads);
    await sleep(1_500);
    return `${sent}; ${first.length} entries; they come again; ${(await decide(world, random, false)).length} entries`;
  },

  async "decide-many"(world, random) {
    if (!world.upgraded) return undefined;
    await sendBurst(world, random, { count: 20, faults: true, keys: "many" });
    await settle(world);
    return decideMany(world, random);
  },

  async "give-up-waiting"(world, random) {
    if (!world.upgraded || world.paused) return undefined;
    await world.ready();
    const wasBroken = world.broken;
    if (!wasBroken) setBroken(world, true);
    const done = await giveUpWaiting(world, random);
    if (!wasBroken) setBroken(world, false);
    return done;
  },

  async handler(world, random) {
    const change = setBroken(world, !world.broken);
    const sent = await sendBurst(world, random);
    // The failures must be reported.
    if (world.broken && world.upgraded) await sleep(500).then(() => settle(world));
    return `${change}; ${sent}`;
  },

  /** Half of the pauses meet a backlog, and half end in the same step. */
  async pause(world, random) {
    if (!world.upgraded) return undefined;
    if (world.paused) return setPause(world, false);
    const before = random.chance(0.5) ? `after ${await sendBacklog(world, random)}, ` : "";
    await setPause(world, true);
    await sleep(pauseReachMs);
    if (world.setup.queue !== "auto-delete" && random.chance(0.5)) await world.restart(0);
    const sent = await sendBurst(world, random);
    await sleep(300);
    return `${before}begins; ${sent}; ${(random.chance(0.5) && (await setPause(world, false))) || "lasts"}`;
  },

  async partitions(world, random) {
    const { broker, queues, journal } = world;
    const { addPartitions } = broker;
    if (addPartitions === undefined) return undefined;
    await journal.during({ kind: "partitions" }, () => addPartitions(queues["orders"]!));
    return sendBurst(world, random, { count: 12, way: "orders", keys: "many" });
  },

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
    const sent = world.upgraded ? `, after ${await sendBacklog(world, random)}` : "";
    await world.restart(replica);
    return `replica ${replica}${sent}`;
  },

  async cut({ database, name, journal }) {
    const cut = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1";
    const { rowCount } = await journal.during({ kind: "cut" }, () => database.pool.query(cut, [name]));
    return `${rowCount} connections`;
  },

  /** A destination goes through three moods, and stays in the last. */
  async destination(world, random) {
    const { destinations, setup } = world;
    const name = random.pick(destinationNames);
    const chosen = [
      random.pick(moods),
      random.pick(moods),
      random.chance(0.3) ? "well" : random.pick(moods),
    ] as const;
    // Only a function tells when it has read the wish to wait.
    const isBusy = setup.destinations === "function" && random.chance(0.5);
    // After another mood, the relay may still pause, and meet no refusal.
    const first = isBusy ? "busy" : random.pick([400, chosen[0], chosen[0]] as const);
    const all = [first, chosen[1], chosen[2]] as const;
    for (const mood of all) {
      destinations.become(name, mood);
      const since = world.journal.calls.length;
      // A burst may have no effect that is refused, and a busy machine may not send it in time.
      for (let bursts = mood === 400 ? 4 : 1; bursts > 0; bursts--) {
        await sendBurst(world, random, { count: 12, odd: 0.3, slowMs: 0 });
        await sleep(1_000);
        if (world.journal.calls.slice(since).some(({ status }) => status === 400)) break;
      }
    }
    return `${name} is ${all.join(", then ")}`;
  },
};

export function setBroken(world: World, broken: boolean): string {
  world.broken = broken;
  if (broken) world.breaks++;
  world.fleet.tell({ broken });
  return broken ? "breaks" : "heals";
}

/** Drains the queue `orders`, replaces it, and retires its source, as docs/advanced/pending.md says. */
async function rename(world: World): Promise<string | undefined> {
  if (!world.upgraded || world.paused || world.broken) return undefined;
  await settle(world);
  const isDrained = [...world.journal.sent.values()].every(
    ({ way, acknowledgedAt }) => way !== "orders" || acknowledgedAt !== undefined,
  );
  if (!isDrained) return undefined;
  const old = world.sources["orders"]!;
  world.queues["orders"] = await world.createQueue();

  for (const replica of world.fleet.members.keys()) await world.restart(replica);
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
  return `${old} is retired`;
}
