import { shellWord, showList, showValue } from "../util/show-value.ts";
import { detourIn } from "../store/many-schemas/detour-name.ts";
import { queueOf } from "../store/queue/queue-name.ts";
import type { Unrouted } from "../store/queue/unrouted.ts";
import type { ConsumerState } from "../store/consumer-states.ts";
import type { MissingType } from "../store/doctor/missing-types.ts";
import type { Stray } from "../store/doctor/strays.ts";
import type { Unserved } from "../store/effects/producers.ts";
import type { LastRun } from "../store/replay/last-runs.ts";
import type { SourceRow } from "../store/sources/list-sources.ts";
import type { UnavailableSource } from "../store/sources/unavailable.ts";
import { countStuck, isOnlyRecipients, type Stuck } from "../store/stuck/stuck.ts";
import { showDuration } from "../util/duration.ts";
import { countedPart, ifAny, type Part, type Problem } from "./check.ts";
import { missingTypeProblem } from "./missing-type-problem.ts";
import { overdueSchedules } from "./overdue-schedules.ts";
import { stalledSources, unavailableSources } from "./stalled-sources.ts";
import { commandsFor, isOfOpenReplay, unfinishedReplays, waitsForReplay } from "./unfinished-replays.ts";
import { strayProblem, unroutedProblem, withoutRoutesAdvice } from "./unrouted-problem.ts";

export interface StuckFacts {
  readonly stuck: readonly Stuck[];
  readonly consumers: readonly ConsumerState[];
  /** With these, sources that no process reads are named too. */
  readonly sources?: readonly SourceRow[];
  /** With these, a source that a running service cannot start is reported at once. */
  readonly unavailable?: readonly UnavailableSource[];
  /** With these, what a replay has left is told apart from a consumer that has stopped. */
  readonly replays?: readonly LastRun[];
  /** With these, a type that has lost its handler is named. */
  readonly missingTypes?: readonly MissingType[];
  /** With these, a name that no route has is reported at once, also in quarantine and if no process runs. */
  readonly strays?: readonly Stray[];
  /** With these, a producer without a relay is reported at once, also if its effects are not due. */
  readonly unserved?: readonly Unserved[];
}

const checkSchedule = "If a schedule calls runDue, check that it still does, and as often as everyMs says.";

/** The advice for effects that no relay sends. */
export const runRelayAdvice =
  "Run that producer's relay: start its consumer, or use inbox relay with its module. Never change a producer for this, because receivers would take repeats for new effects.";

/** `the producer "payroll"`. */
export function producerList(rows: readonly Unserved[]): string {
  const names = [...new Set(rows.map(({ producer }) => showValue(producer)))];
  return `the ${names.length === 1 ? "producer" : "producers"} ${showList(names)}`;
}

/** The advice for a recipient that is down. */
export const lifetimeAdvice =
  "Request effects with a lifetimeMs, so that they expire if their recipient stays down.";

/** The advice for failures that use no attempts, and so may last for a day. */
export const giveUpAdvice =
  "If stored messages will never succeed, as with a call that always times out or gets 429, inbox waiting --give-up moves them to quarantine. Only a decision frees a quarantined key.";

/** The command that shows what `giveUpAdvice` would move. */
export const giveUpCommands = (
  rows: readonly { readonly consumer: string | undefined }[],
): readonly string[] =>
  rows
    .slice(0, 5)
    .flatMap(({ consumer }) =>
      consumer === undefined ? [] : `inbox waiting --consumer ${shellWord(consumer)} --give-up --dry-run`,
    );

/** Puts into words what `findStuck` has found. Each of its rows belongs to one of these. */
export const stuckChecks = {
  /** A replay has not finished, or messages of a correction wait for its next run. See docs/operations/replay.md. */
  "replay-unfinished": ({ stuck, replays = [] }) => unfinishedReplays(replays, stuck),

  /**
   * Messages wait or are in quarantine under a name that no route has, or have a type that a release has removed from `byType`.
   * For a name, the finding shows the `formerNames` to add.
   */
  "handler-missing": ({ stuck, consumers, missingTypes = [], strays = [] }) => {
    const names = stuck.filter(({ cause }) => cause === "no-handler").map(({ consumer }) => consumer);
    // During a rolling deployment, an old replica lacks the handler for a moment.
    const failing = [
      ...withoutCause(stuck, "attempt"),
      ...consumers.filter(({ state }) => state === "failing"),
    ];
    const isStray = ({ consumer, source }: Unrouted): boolean =>
      strays.some((one) => one.areRoutesKnown && one.consumer === consumer && one.source === source);
    const unrouted = consumers.flatMap((one) => (names.includes(one.consumer) ? one.unrouted : []));
    return joined(
      missingTypeProblem(missingTypes.filter((row) => failing.some((one) => one.consumer === row.consumer))),
      joined(strayProblem(strays), unroutedProblem(unrouted.filter((one) => !isStray(one)))),
    );
  },

  /** Messages wait, but no process or scheduled call handles them. */
  "consumer-stopped": ({ stuck, replays = [], strays = [] }) => {
    const rows = stuck.filter(
      (one) => one.cause === "no-process" && one.consumer !== undefined && !waitsForReplay(one, replays),
    );
    const commands = commandsFor(
      replays.filter((run) => rows.some(({ consumer }) => consumer === run.consumer)),
    );
    const why = "These messages are stored, and wait until a process handles them.";
    const fix =
      "Start the consumer with consumer.start() or inbox run. If it has ended, its log says why. " +
      withoutRoutesAdvice(
        strays.filter((one) => one.isWaiting && rows.some((row) => row.consumer === one.consumer)),
      ) +
      `${checkSchedule} If the consumer is running, its handlers may hold its whole pool: look for a lock on your tables.` +
      (commands.length > 0 ? " If the consumer only runs in a replay, run that replay again:" : "");
    return ifAny(partsOf(rows), (list) =>
      rows.some(({ consumer }) => detourIn(consumer!) !== undefined)
        ? {
            problem: `No process takes the messages of ${list}.`,
            why: `${why} With many schemas, "consumer@schema" keeps them while that schema is away or missing.`,
            fix: `Unlock or migrate that schema. If it is fine, the consumer is stopped. ${fix}`,
            commands,
          }
        : { problem: `No process is running for ${list}.`, why, fix, commands },
    );
  },

  /** Effects wait, but no relay or scheduled call of their producer sends them. */
  "relay-stopped": ({ stuck, unserved = [] }) => {
    const rows = stuck.filter(({ cause, consumer }) => cause === "no-process" && consumer === undefined);
    const isStuck = (name: string): boolean => rows.some(({ destination }) => destination === name);
    const named = unserved.filter(({ destination, isShared }) => isShared || isStuck(destination));
    const others = named.flatMap(({ destination }) => (isStuck(destination) ? [] : showValue(destination)));
    return ifAny([...partsOf(rows), ...new Set(others)], (list) => ({
      problem: `No relay sends to ${list}${named.length > 0 ? ` for ${producerList(named)}` : ""}.`,
      why: "These effects were requested, and wait until a relay of their producer sends them.",
      fix: `${runRelayAdvice} If it is running, add the destination to its destinations. ${checkSchedule}`,
    }));
  },

  /**
   * The relay is backing off from a destination, or it has failed and accepted nothing for a minute. With little traffic,
   * one bad effect looks the same.
   */
  "destination-paused": ({ stuck }) =>
    ifAny(partsOf(stuck.filter(({ cause }) => cause === "destination-paused")), (list) => ({
      problem: `Relays cannot send to ${list}.`,
      why: "These effects wait. Relays try again by themselves.",
      fix: "Find out what is wrong with the destination. This shows its last error:",
      commands: ["inbox status"],
    })),

  /**
   * One recipient of a destination, such as a customer's server, has failed and accepted nothing for a minute. This comes
   * with `keeps-failing`, or with `destination-paused` if no recipient works.
   */
  "recipient-down": ({ stuck }) => {
    const rows = stuck.filter(({ recipients }) => recipients !== undefined);
    const parts = rows.flatMap(recipientParts);
    return ifAny(parts, (list) => ({
      problem: `${parts.length === 1 ? "A recipient is" : "Recipients are"} down: ${list}.`,
      why: "Their effects wait, and relays try again by themselves. They do not hold up recipients that work.",
      fix:
        `Tell the recipient, or correct its URL or secret. If it is gone, stop requesting effects for it, and cancel those that wait. ${lifetimeAdvice} ` +
        "If all recipients are down, check your own network and lookups. This shows the errors:",
      commands: waitingCommands(rows, " --state scheduled"),
    }));
  },

  /** Failed messages wait for their sender to deliver them again. */
  "sender-must-retry": ({ stuck }) =>
    ifAny(partsOf(withoutCause(stuck, "sender")), (list) => ({
      problem: `Messages failed, and wait for their sender to try again: ${list}.`,
      why:
        "They are not stored. If the sender gives up before they succeed, they are lost." +
        busyIn(withoutCause(stuck, "sender")),
      fix: "Remove the cause, then wait for the sender or ask it to send them again. The page Problems lists them by cause:",
      commands: ["inbox console"],
    })),

  /** Messages or effects keep failing. */
  "keeps-failing": ({ stuck, consumers }) => {
    // The finding consumer-failing says more about these.
    const failing = consumers.filter(({ state }) => state === "failing").map(({ consumer }) => consumer);
    const rows = withoutCause(stuck, "attempt").filter(({ consumer = "" }) => !failing.includes(consumer));
    // A message that another transaction holds stays ready.
    const state = busyIn(rows) === "" ? " --state scheduled" : "";
    // Alerts select this code, so it stays even if the finding recipient-down names the cause.
    const scope = rows.every(isOnlyRecipients) ? " Only recipients that are down are affected." : "";
    // A message that only waits for a lock has not failed, so nobody can give up on it.
    const failed = rows.filter(({ consumer, busy }) => consumer !== undefined && busy === undefined);
    return ifAny(partsOf(rows), (list) => ({
      problem: `Attempts keep failing: ${list}.${scope}`,
      why:
        "They are tried again by themselves. Later ones with the same key may wait behind them." +
        busyIn(rows),
      fix:
        "Remove the cause. If it is gone, wait for their next attempt, or add --retry-now to inbox waiting. " +
        (failed.length > 0 ? `${giveUpAdvice} ` : "") +
        "The console's page Problems shows the errors. A message that blocks its lane is listed only there:",
      commands: ["inbox console", ...waitingCommands(rows, state), ...giveUpCommands(failed)],
    }));
  },

  /** Messages or effects are ready, but the running processes do not take them. */
  overdue: ({ stuck }) => {
    const rows = withoutCause(stuck, "turn");
    return ifAny(partsOf(rows), (list) => ({
      problem: `Processes are running, but do not get on with ${list}.`,
      why: "These could be processed now. A handler or a destination may hang, or wait for a lock or a connection.",
      fix: "Look at the log of these processes. This shows what waits:",
      commands: waitingCommands(rows, ""),
    }));
  },

  /** No process reads a source, a running service cannot start it, or its messages are stuck at the broker. */
  "source-stalled": ({ stuck, sources = [], consumers, replays = [], unavailable = [] }) => {
    const isUnavailable = ({ consumer, source }: SourceRow): boolean =>
      unavailable.some((one) => one.consumer === consumer && (one.source ?? source) === source);
    const others = sources.filter((one) => !isOfOpenReplay(one, replays) && !isUnavailable(one));
    return joined(
      stalledSources(withoutCause(stuck, "reader"), others, consumers),
      unavailableSources(unavailable),
    );
  },

  /** A schedule's tick is due, and no process has stored it: the consumer is stopped, or the route or its `schedule` was removed. */
  "schedule-overdue": ({ stuck }) => overdueSchedules(withoutCause(stuck, "schedule")),
} satisfies Record<string, (facts: StuckFacts) => Problem | undefined>;

/** Two causes with one code are one finding. */
function joined(a: Problem | undefined, b: Problem | undefined): Problem | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  const [commands, about] = [
    [...a.commands!, ...b.commands!],
    [...a.about!, ...b.about!],
  ];
  return {
    problem: `${a.problem} ${b.problem}`,
    why: `${a.why} ${b.why}`,
    fix: `${b.fix} ${a.fix}`,
    commands,
    about,
  };
}

const withoutCause = (stuck: readonly Stuck[], waitsFor: Stuck["waitsFor"]): readonly Stuck[] =>
  stuck.filter((one) => one.cause === undefined && one.waitsFor === waitsFor);

/** `the tenant "acme" of "webhooks" (12 failed effects, for 5m)`. The oldest effect changes, so it is not part of the name. */
const recipientParts = ({ destination, recipients = [] }: Stuck): readonly Part[] =>
  recipients.map(({ tenant, effectId, count, forMs }) => {
    const { name, details } = countedPart({ destination }, count, "failed effect");
    return tenant === undefined
      ? {
          name: `a recipient of ${name}`,
          details: `${details}, such as ${showValue(effectId)}, for ${roundedUp(forMs)}`,
        }
      : {
          name: `the tenant ${showValue(tenant)} of ${name}`,
          details: `${details}, for ${roundedUp(forMs)}`,
        };
  });

function roundedUp(ms: number): string {
  const unitMs = ms < 120_000 ? 1_000 : 60_000;
  return showDuration(Math.ceil(ms / unitMs) * unitMs);
}

/** Says which transaction is in the way, if one is. */
function busyIn(rows: readonly Stuck[]): string {
  const busy = rows.find((row) => row.busy !== undefined)?.busy;
  return busy === undefined ? "" : ` ${busy}`;
}

/** `"email" (12 effects, for 5m)`, once for each queue. */
const partsOf = (rows: readonly Stuck[]): readonly Part[] =>
  rows
    .filter((row) => row === rows.find((one) => queueOf(one) === queueOf(row)))
    .map((oldest) => {
      const { name, details } = countedPart(oldest, countStuck(rows, oldest));
      const routes = new Set(rows.flatMap((one) => (queueOf(one) === queueOf(oldest) && one.routes) || []));
      const where =
        routes.size === 0
          ? ""
          : ` of the ${routes.size === 1 ? "route" : "routes"} ${[...routes].join(", ")}`;
      return {
        name,
        details: `${details}${where}, for ${roundedUp(oldest.forMs)}`,
      };
    });

const waitingCommands = (rows: readonly Stuck[], more: string): readonly string[] =>
  rows.slice(0, 5).map(({ consumer, destination = "", producer }) => {
    const flag = consumer === undefined ? "--destination" : "--consumer";
    const whose = producer === undefined ? "" : ` --producer ${shellWord(producer)}`;
    return `inbox waiting ${flag} ${shellWord(consumer ?? destination)}${whose}${more}`;
  });
