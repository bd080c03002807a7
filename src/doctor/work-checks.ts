import { showDuration } from "../util/duration.ts";
import { shellWord, showValue } from "../message/show-value.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import { ifAny, type Check, type Part } from "./check.ts";
import { unroutedProblem } from "./unrouted-problem.ts";

/** Where the counts of what waits end, so that they are fast. */
export const mostCounted = 1_000;

/** What waits, and will not go on by itself. */
export const workChecks = {
  "consumer-failing": ({ consumers }) =>
    ifAny(
      consumers
        .filter(({ state }) => state === "failing")
        .map(({ consumer, lastAppliedMs }): Part => ({
          name: showValue(consumer),
          details:
            lastAppliedMs === undefined
              ? "nothing applied"
              : `last applied ${showDuration(Math.ceil(lastAppliedMs / 1_000) * 1_000)} ago`,
        })),
      (list) => ({
        problem: `Nearly every attempt fails: ${list}.`,
        why: "Messages that wait go on by themselves when the handler works again. Those in quarantine need a decision.",
        fix: "The log of the consumer has the errors. So have messages that wait for another attempt, or need a decision:",
        commands: ["inbox waiting --state scheduled", "inbox quarantine list --groups"],
      }),
    ),

  "consumer-paused": ({ consumers }) => {
    const pauses = consumers.flatMap(({ pause }) => pause ?? []);
    const names = pauses.map(({ consumer, by, why }): Part => ({
      name: showValue(consumer),
      details: `by ${showValue(by)}: ${showValue(why, 200)}`,
    }));
    return ifAny(names, (list) => ({
      problem: `Someone has paused ${list}.`,
      why: "No message is applied. New ones wait at the broker or their sender, which may give them up one day.",
      fix: "When the reason is gone, run:",
      commands: pauses.slice(0, 5).map(({ consumer }) => `inbox resume ${shellWord(consumer)} --why "..."`),
    }));
  },

  "handler-missing": ({ consumers }) => unroutedProblem(consumers.flatMap(({ unrouted }) => unrouted)),

  "consumer-stopped": ({ queues }) =>
    ifAny(counts(queues, "unhandled"), (list) => ({
      problem: `No process is running for ${list}.`,
      why: "These messages are stored, and wait until a process handles them.",
      fix: "Start the consumer. Its log says why it ended. An HTTP receiver needs receiver.work(); process and sqsLambda need inbox.work(handler).",
    })),

  "source-stalled": ({ sources, consumers }) => {
    const paused = consumers.flatMap(({ pause }) => pause?.consumer ?? []);
    // A process that has just started has not reported yet. So a source that made progress a moment ago is fine without any.
    const stalled = sources.filter(
      ({ consumer, source, state, workers }) =>
        source !== "" &&
        !paused.includes(consumer) &&
        (state === "stalled" || (state === "starting" && workers === 0)),
    );
    const names = stalled.map(({ consumer, source, workers }): Part => ({
      name: `${showValue(source)} for ${showValue(consumer)}`,
      details: `running processes: ${workers}`,
    }));
    return ifAny(names, (list) => ({
      problem: `There is no progress with ${list}.`,
      why: "New messages wait at the broker, which may delete them one day.",
      fix: "Start the consumer, or see in its log why it is slow. If it will never read this source again, run:",
      commands: stalled
        .slice(0, 5)
        .map(
          ({ consumer, source }) =>
            `inbox retention retire ${shellWord(source)} --consumer ${shellWord(consumer)} --why "..."`,
        ),
    }));
  },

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

  "relay-stopped": ({ queues }) =>
    ifAny(counts(queues, "unsent"), (list) => ({
      problem: `No relay sends to ${list}.`,
      why: "These effects were requested, and wait until a relay sends them.",
      fix: "Start the relay. If one is running, add the destination to its configuration.",
    })),

  "destination-paused": ({ queues }) =>
    ifAny(counts(queues, "unsendable"), (list) => ({
      problem: `Relays cannot send to ${list}.`,
      why: "These effects wait. Relays try again by themselves.",
      fix: "Find out what is wrong with the destination. This shows its last error:",
      commands: ["inbox status"],
    })),

  "quarantine-open": ({ queues }) =>
    ifAny(counts(queues, "quarantined"), (list) => ({
      problem: `Someone has to decide about what is in quarantine: ${list}.`,
      why: "It could not be processed, and is not tried again by itself.",
      fix: "See what went wrong, then retry, repair or discard it:",
      commands: ["inbox quarantine list --groups"],
    })),

  "keys-blocked": ({ queues }) =>
    ifAny(counts(queues, "blockedKeys"), (list) => ({
      problem: `Keys are blocked: ${list}.`,
      why: "The first message with such a key is in quarantine. Later ones with the same key wait behind it.",
      fix: "Decide about the first messages. This shows what waits behind them:",
      commands: ["inbox waiting --state behind"],
    })),
} satisfies Record<string, Check>;

const waiting = ({ ready, scheduled }: QueueStatus): number => ready + scheduled;

/** Relays pause a destination after several failures. With few effects, that takes long. */
const acceptsNothing = ({ destination, workers, error, lastSentMs = Infinity }: QueueStatus): boolean =>
  destination !== undefined && workers > 0 && error !== undefined && lastSentMs > 60_000;

/** How much does not go on in a queue, for each reason. */
const stuck = {
  unhandled: (queue) => (queue.consumer !== undefined && queue.workers === 0 ? waiting(queue) : 0),
  unsent: (queue) => (queue.destination !== undefined && queue.workers === 0 ? waiting(queue) : 0),
  unsendable: (queue) => (queue.paused > 0 ? waiting(queue) : acceptsNothing(queue) ? queue.failed : 0),
  quarantined: (queue) => queue.quarantined,
  blockedKeys: (queue) => queue.blockedKeys,
} satisfies Record<string, (queue: QueueStatus) => number>;

/** `"accounting" (12 messages)`, `"email" (over 1,000 effects)`: queues that have some. */
const counts = (queues: readonly QueueStatus[], name: keyof typeof stuck): readonly Part[] =>
  queues.flatMap((queue) => {
    const { consumer, destination } = queue;
    const count = stuck[name](queue);
    if (count === 0) return [];
    const one = name === "blockedKeys" ? "key" : consumer === undefined ? "effect" : "message";
    const number = count > mostCounted ? "over 1,000" : count;
    return { name: showValue(consumer ?? destination), details: `${number} ${one}${count === 1 ? "" : "s"}` };
  });
