import { turnAwayAdvice } from "../message/refusal-reason.ts";
import { showDuration } from "../util/duration.ts";
import { shellWord, showValue } from "../util/show-value.ts";
import { partName, partWords, type PausedPart } from "../store/queue/part-pauses.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import { countedPart, ifAny, type Check, type Part, type Problem } from "./check.ts";
import { strandedProblem } from "./stranded-problem.ts";
import { giveUpAdvice, giveUpCommands, stuckChecks } from "./stuck-checks.ts";
import { withoutRoutesAdvice } from "./unrouted-problem.ts";

/** What waits, and will not go on by itself. */
export const workChecks = {
  /**
   * Messages or effects wait for an encryption key. The doctor misses a key that was needed only to store a failed webhook
   * or to quarantine a message. For effects, it needs `--module`.
   */
  "payload-key-missing": ({ missingKeys }) =>
    ifAny(
      missingKeys.map((one): Part => {
        const { name, details = "" } = countedPart(one, one.count);
        return {
          name: `${one.keyId === undefined ? "the current key" : showValue(one.keyId, 128)} for ${name}`,
          details: one.isUnstored ? `${details} not stored` : details,
        };
      }),
      (list) => ({
        problem: `A process cannot get a payload key: ${list}.`,
        why: missingKeys.some(({ isUnstored }) => isUnstored)
          ? "Without the key, some could not be stored. Their sender must deliver them again. Others wait for the key."
          : "These wait for the key, and are tried again by themselves.",
        fix: "Let payloadKeys return the key in every process, and in the store of each inboxDestination whose consumer encrypts. Before you remove an old key, run inbox rekey. This shows what waits:",
        commands: ["inbox waiting --state scheduled"],
      }),
    ),

  /** Nearly every attempt of a consumer or a route fails. */
  "consumer-failing": ({ consumers, missingKeys }) => {
    const failing = consumers.filter(({ state }) => state === "failing");
    // Alerts select this code, so it stays even if another finding names the cause.
    const lackKeys = failing.every(({ consumer }) =>
      missingKeys.some((one) => one.consumer === consumer && one.isOnlyCause),
    );
    return ifAny(
      failing.map(({ consumer, lastAppliedMs, failingRoutes }): Part => ({
        name: showValue(consumer),
        details:
          failingRoutes !== undefined
            ? `${failingRoutes.length === 1 ? "route" : "routes"} ${failingRoutes.join(", ")}`
            : lastAppliedMs === undefined
              ? "nothing applied"
              : `last applied ${showDuration(Math.ceil(lastAppliedMs / 1_000) * 1_000)} ago`,
      })),
      (list) => ({
        problem: `Nearly every attempt fails: ${list}.`,
        why: lackKeys
          ? "A payload key is missing. Messages that wait go on by themselves when the key is back."
          : "Messages that wait go on by themselves when the handler works again. Those in quarantine need a decision.",
        fix: `${lackKeys ? "" : `${giveUpAdvice} `}The log of the consumer has the errors. So have messages that wait for another attempt, or need a decision:`,
        commands: [
          "inbox waiting --state scheduled",
          "inbox quarantine list --groups",
          ...giveUpCommands(lackKeys ? [] : failing),
        ],
      }),
    );
  },

  /** A consumer is paused. */
  "consumer-paused": ({ consumers }) =>
    pauseProblem(
      consumers.flatMap(({ pause }) => pause ?? []),
      `No message is applied. New ones are stored, or wait at the broker, which may give them up one day. ${turnAwayAdvice}`,
    ),

  /** A route or a destination is paused. */
  "part-paused": ({ pausedParts }) =>
    pauseProblem(
      pausedParts,
      `A paused route applies no message, and a paused destination gets no effect. What is stored or at a broker waits until someone resumes it.${pausedParts.some(({ route }) => route !== undefined) ? ` Messages of other routes can wait behind stored ones with their key. ${turnAwayAdvice}` : ""}`,
    ),

  /** Timers or other effects wait for a destination that their consumer no longer declares. The finding shows the line to add. */
  "destination-missing": ({ stranded }) => strandedProblem(stranded),

  ...stuckChecks,

  /**
   * The broker will soon delete unread messages. The doctor must know how long the broker keeps them: see
   * docs/operations/retention.md.
   */
  "messages-expire": ({ sources }) =>
    ifAny(
      sources.flatMap(({ consumer, source, behindMs = 0, keptMs = Infinity }): readonly Part[] => {
        if (behindMs < keptMs / 2) return [];
        const left = behindMs < keptMs ? `${showDuration(keptMs - behindMs)} left` : "some may be gone";
        const details = `keeps messages for ${showDuration(keptMs)}, ${left}`;
        return [{ name: `${showValue(source)} for ${showValue(consumer)}`, details }];
      }),
      (list) => ({
        problem: `The broker will soon delete messages that were not applied: ${list}.`,
        why: "They are lost then, unless the producer sends them again.",
        fix: "Start the consumer, or more of its processes. If that takes long, let the broker keep messages for longer.",
      }),
    ),

  /** Messages or effects in quarantine wait for a decision. */
  "quarantine-open": ({ queues, strays }) =>
    ifAny(counts(queues, "quarantined"), (list) => ({
      problem: `Someone has to decide about what is in quarantine: ${list}.`,
      why: "It could not be processed, and is not tried again by itself.",
      fix: `${withoutRoutesAdvice(strays.filter((one) => one.isQuarantined))}${queues.some(({ destination, quarantined }) => destination !== undefined && quarantined > 0) ? settleAdvice : ""}See what went wrong, then retry, repair or discard it:`,
      commands: ["inbox quarantine list --groups"],
    })),

  /** Messages wait behind a quarantined message with the same key. */
  "keys-blocked": ({ queues }) =>
    ifAny(counts(queues, "blockedKeys"), (list) => ({
      problem: `Keys are blocked: ${list}.`,
      why: "The first message with such a key is in quarantine. Later ones with the same key wait behind it.",
      fix: "Decide about the first messages. This shows what waits behind them:",
      commands: ["inbox waiting --state behind"],
    })),

  /** A message from a route destination or for a `failureRoute` waits for an earlier one that is in quarantine, is paused, or stays for a minute. */
  "earlier-message-waits": ({ waitsForEarlier, pausedParts, stuckAfterMs }) =>
    ifAny(
      waitsForEarlier.flatMap((one): readonly Part[] => {
        const isPaused = pausedParts.some(
          ({ consumer, route }) => consumer === one.consumer && route === one.route,
        );
        const isLong = one.state === "scheduled" && one.forMs > stuckAfterMs;
        const why =
          one.state === "quarantined"
            ? "in quarantine"
            : isPaused
              ? "paused"
              : isLong && "waiting for another attempt";
        if (why === false) return [];
        const { name, details } = countedPart(one, one.count);
        const first = `${showValue(one.messageId)}, which is ${why}`;
        return [
          {
            name: `${name} behind the route ${one.route ?? one.source}`,
            details: `${details}, first behind ${first}`,
          },
        ];
      }),
      (list) => ({
        problem: `Messages that have fallen due wait for earlier ones with their key: ${list}.`,
        why: "Their handlers read the current state, which the earlier messages may still change.",
        fix: "They go on by themselves when the earlier messages are applied or discarded. Resume a paused route, and see what has failed:",
        commands: ["inbox waiting --state scheduled", "inbox quarantine list --groups"],
      }),
    ),
} satisfies Record<string, Check>;

function pauseProblem(pauses: readonly PausedPart[], why: string): Problem | undefined {
  const parts = pauses.map((one): Part => ({
    name: partName(one, showValue),
    details: `by ${showValue(one.by)}: ${showValue(one.why, 200)}`,
  }));
  return ifAny(parts, (list) => ({
    problem: `Someone has paused ${list}.`,
    why,
    fix: "When the reason is gone, run:",
    commands: pauses
      .slice(0, 5)
      .map((one) => `inbox resume ${partWords(one).map(shellWord).join(" ")} --why "..."`),
  }));
}

/** For findings about effects in quarantine. */
export const settleAdvice =
  "If an effect may have arrived, ask its destination, and record the answer with inbox quarantine settle. ";

/** The queues that have some. */
const counts = (queues: readonly QueueStatus[], name: "quarantined" | "blockedKeys"): readonly Part[] =>
  queues
    .filter((queue) => queue[name] > 0)
    .map((queue) => countedPart(queue, queue[name], name === "blockedKeys" ? "key" : undefined));
