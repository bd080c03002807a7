// Every reason for which the checks let something pass. Each is about one message, effect, process or replay, and returns the events
// that explain it. Margins, and the few that have no event, are at the end. A fault that lasts is not an excuse: the checks wait until it has ended.
import type { InboxError } from "transactional-inbox";
import type { ReplayPolicy } from "transactional-inbox/replay";
import { dayMs, maxCrashes } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import type { Answer, Member } from "../world/fleet.ts";
import type { Call, Event, Journal, Refusal, Sent } from "../world/journal.ts";
import type { Pause } from "../world/world.ts";
import type { View } from "./view.ts";

/** The events of these kinds between two times. With `processes`, only those that hit one of them, or all. */
function between(
  { events }: Journal,
  kinds: readonly Event["kind"][],
  [from, to]: readonly [number | undefined, number | undefined],
  processes?: readonly number[],
): Event[] {
  return events.filter(
    (event) =>
      kinds.includes(event.kind) &&
      event.to >= (from ?? Infinity) &&
      event.from <= (to ?? Infinity) &&
      (event.process === undefined || (processes?.includes(event.process) ?? true)),
  );
}

/** The events of this kind that hit one message, effect or replay. */
const about = ({ events }: Journal, kind: Event["kind"], subject: string): Event[] =>
  events.filter((event) => event.kind === kind && event.subject === subject);

/** From a message's first delivery until now. */
const sinceDelivery = ({ firstDeliveredAt }: Sent): [number | undefined, undefined] => [
  firstDeliveredAt,
  undefined,
];

/** A lost connection, and a handler's timeout in a process that stands still, use an attempt although the handler threw nothing. */
export const unseenAttempts = (journal: Journal, message: Sent): Event[] =>
  between(journal, ["cut", "stall", "freeze"], sinceDelivery(message));

/** A kill from outside, or a lease that ends, looks as if the message had killed its process. */
export const falseCrash = (journal: Journal, message: Sent): Event[] =>
  between(journal, ["kill", "cut", "stall", "freeze", "busy pool", "days"], sinceDelivery(message));

/**
 * docs/reference/limits.md: a deadly message of another run or worker counts against a message too. It takes three such crashes, each in a process
 * that can have had the message: one that got it, or any process once it was stored.
 */
export function crashesOfOthers(journal: Journal, message: Sent): Event[] {
  const { way, deliveredTo, acknowledgedAt = Infinity } = message;
  const crashes = between(journal, ["crash"], sinceDelivery(message)).filter(
    ({ subject = "", process = 0, to }) =>
      (journal.original(subject)?.way ?? way) !== way && (deliveredTo.has(process) || to > acknowledgedAt),
  );
  return crashes.length >= maxCrashes ? crashes : [];
}

/** A message is late only if it was sent before the time up to which ids could be deleted. */
export const forgotten = ({ events }: Journal, { body }: Sent): Event[] =>
  events.filter(({ forgetsBefore = -Infinity }) => Date.parse(body.time ?? "") <= forgetsBefore);

/** A cleanup may delete ids once the retention of a message has passed, or that of a replay. `forgotten` says of which message. */
export const endedRetention = ({ events }: Journal): Event[] =>
  events.filter(({ kind, forgetsBefore }) => kind === "outlived" || forgetsBefore !== undefined);

/** A message is malformed if the registry lacked its schema when it was read. It has no key then, so its key does not wait. */
export const wasUnreadable = (journal: Journal, { body }: Sent): Event[] =>
  about(journal, "unreadable", body.id);

/** After an id was deleted, the payload that comes first keeps it. It is applied when someone decides, and its key does not wait. */
export const cameLate = (journal: Journal, { body }: Sent): Event[] => about(journal, "late", body.id);

/** A message may be overtaken after it has left its key. With `block`, it does so when it goes to quarantine. Versions never go back. */
export function leftItsKey(journal: Journal, { protect, order }: Setup, message: Sent): Event[] {
  if (protect === "versions") return cameLate(journal, message);
  const quarantined = order === "block" ? about(journal, "quarantined", message.body.id) : [];
  return [...cameLate(journal, message), ...wasUnreadable(journal, message), ...quarantined];
}

/** A replay that has outlived its own retention cannot tell what it has applied, and may refuse. `by` is its name. */
export const outlived = (journal: Journal, by: string): Event[] => about(journal, "outlived", by);

/** A replay may find a message late if it has outlived its own retention, or the message has. */
export const lateInReplay = (journal: Journal, by: string, message: Sent): Event[] => [
  ...outlived(journal, by),
  ...forgotten(journal, message),
];

/** A replay leaves out what is late for it. A `forget` deletes only the consumer's ids, which only a correction needs (docs/operations/replay.md). */
export const leftOutOfReplay = (
  journal: Journal,
  { by, kind }: { readonly by: string; readonly kind: ReplayPolicy["kind"] },
  message: Sent,
): Event[] =>
  lateInReplay(journal, by, message).filter((event) => event.kind !== "forget" || kind === "compensate");

/** The outcome of an effect is kept for 30 days. So many must have passed since its message was sent. */
export const deletedOutcome = (journal: Journal, { sentAt }: Sent): Event[] =>
  effectRetention(journal, sentAt, undefined);

/** The days between two times, if they add up to the 30 for which an effect is remembered. Its id is free again after that. */
export function effectRetention(journal: Journal, from: number, to: number | undefined): Event[] {
  const jumps = between(journal, ["days"], [from, to]);
  return jumps.reduce((sum, { jumpMs = 0 }) => sum + jumpMs, 0) >= 30 * dayMs ? jumps : [];
}

/** A retry or a replacement gives an effect new attempts, and new time for them. */
export const retried = (journal: Journal, name: string): Event[] => about(journal, "retry", name);

/** The callback of a message is skipped if the answer to its commit is lost. The times are those of its handler and the next. */
export const skippedCallback = (journal: Journal, from: number, to: number): Event[] =>
  between(journal, ["cut"], [from, to]);

/** A broker delivers in another order after a process or a connection has gone. NATS also does after a stop. */
export const redelivery = (journal: Journal, { broker }: Setup, message: Sent): Event[] =>
  between(
    journal,
    [
      "kill",
      "crash",
      "cut",
      "stall",
      "freeze",
      "busy pool",
      "broker",
      "partitions",
      ...(broker === "nats" ? (["stop"] as const) : []),
    ],
    [message.sentAt, message.acknowledgedAt],
  );

/** An attempt to send an effect leaves no record if its process or its connection goes. `calls` are those of one effect. */
export const unrecordedAttempts = (journal: Journal, calls: readonly Call[]): Event[] =>
  between(
    journal,
    ["kill", "crash", "stop", "cut", "stall", "freeze", "busy pool"],
    [calls[0]!.at, calls.at(-1)!.at],
    calls.map(({ process }) => process),
  );

/** The wait that a destination asked for is over if days pass, or if an operator ends it. */
export const endedWait = ({ journal }: Pick<View, "journal">, from: number, to: number): Event[] =>
  between(journal, ["days", "hurry"], [from, to]);

/** A new instance does not know of a wait if the last one could not write it to the database. */
export const forgottenWait = (
  { journal, setup }: Pick<View, "journal" | "setup">,
  from: number,
  to: number,
): Event[] =>
  setup.newInstances ? between(journal, ["cut", "stall", "freeze", "busy pool"], [from, to]) : [];

/** The count of a rate limit begins again when the database crashes or its clock jumps. `at` is the time of one call. */
export const forgottenCount = (journal: Journal, at: number): Event[] =>
  between(journal, ["cut", "days"], [at - 4_000, at + 4_000]);

/** A request gets no answer in time if the process or the database that has it, or a copy of it, stands still for ten seconds. */
export function unanswered(journal: Journal, message: Sent, since: number): Event[] {
  const hit = (...kinds: Event["kind"][]): Event[] =>
    between(journal, kinds, [since, undefined], [...message.deliveredTo]);
  const stalledMs = hit("stall").reduce((sum, { from, to }) => sum + to - from, 0);
  return [...hit("stop", "cut", "freeze"), ...(stalledMs > 10_000 ? hit("stall") : [])];
}

/** A failed webhook cannot be stored while another request with its id holds the claim. `at` is the time of its 500, which takes up to a second to arrive. */
export const copyInHand = (journal: Journal, { body }: Sent, at: number): Event[] =>
  about(journal, "request", body.id).filter(({ from, to }) => from <= at && to >= at - 1_000);

/**
 * A route may keep no copy of a webhook that it refuses if it has lost the database, or if it is stopping and has verified nothing. It also
 * leaves the webhook to another request with its id, which may have ended with its process.
 */
export const unkeptRefusal = (
  journal: Journal,
  message: Sent,
  { process, status, from, to }: Refusal,
): Event[] => [
  ...between(journal, ["cut"], [from, to]),
  ...(status === 503 ? between(journal, ["stop"], [from, to + 15_000], [process]) : []),
  ...about(journal, "request", message.body.id).filter((other) => other.from <= to && other.to >= from),
];

/** A scheduled call may not know of a failure if it loses the database or its lease. The times are those of the failure and the next attempt. */
export const unknownFailure = (journal: Journal, from: number, to: number): Event[] =>
  between(journal, ["cut", "stall", "freeze", "busy pool"], [from, to]);

/** A message has no due time while it waits for the end of a pause, or for a decision about a message of its key. */
export function heldByOperator(
  { journal, pauses }: Pick<View, "journal" | "pauses">,
  id: string,
  [from, to]: readonly [number, number],
): (Event | Pause)[] {
  const { key } = journal.original(id)!.body;
  return [
    ...between(journal, ["decision"], [from, to]).filter(({ line }) => line === key),
    ...pauses.filter(({ begunAt, endedAt }) => begunAt < to && endedAt > from),
  ];
}

/** A handler may go on in a pause if its process stood still after it had begun. The times are those of the pause and of its booking. */
export const missedPause = (journal: Journal, process: number, from: number, to: number): Event[] =>
  between(journal, ["stall", "freeze"], [from, to], [process]);

/** A run that cannot connect at its start ends its process. */
export const failedStart = (journal: Journal, { start, startedAt }: Member, failure: string): Event[] =>
  /(connect|database system)[^]*A part has ended/i.test(failure)
    ? between(journal, ["cut", "broker", "stall", "freeze"], [startedAt, undefined], [start.process])
    : [];

// These are margins: how much of something is allowed.

/** docs/advanced/pending.md: a handler counts as broken after ten messages. Ten more can be in flight by then, in each process, source and schema. */
export const lostToOutages = ({ outages }: Journal, { tenants }: Setup): number =>
  20 * outages.size * Math.max(1, tenants.length);

/** docs/outbox.md: an outage is noticed when five different effects have failed. Each relay may give up on four before that. */
export const lostBeforeOutage = ({ replicas }: Setup): number => 4 * replicas;

/** How many statements that wait for a key a frozen process may have sent before it froze. */
export const sentBeforeFreeze = 1;

/** A call uses no attempt if the destination seems to be down at that moment. */
export const callsForAttempts = (attempts: number): number => 2 * attempts;

/** How many calls of one effect may have begun in time, and arrive late. */
export const callsOnTheirWay = 2;

/** A relay that stalls may begin its last allowed calls late: a tenth of the limit. */
export const lateCalls = (max: number): number => Math.ceil(max / 10);

// These have no event, because the simulation cannot see their cause.

/**
 * A sender may get no connection, or 503 from a process that cannot store its message. It may also get no answer from a busy machine:
 * only behind a process that is still frozen is a late answer certainly not the machine's fault. `since` is the time of the request.
 */
export function isLeftToSender({ events }: Journal, { status }: Answer, since: number): boolean {
  if (status !== "timeout") return status !== 500;
  return !events.some(({ kind, from, to }) => kind === "freeze" && from < since && to === Infinity);
}

/** A decision is refused if a copy from the broker was faster. */
export const cameSecond = ({ code }: InboxError): boolean => code.startsWith("already-");

/** docs/reference/errors.md: the entry of a failed webhook ends when its sender repeats it. */
export const wasReopened = ({ code }: InboxError, message: Sent | undefined): boolean =>
  code === "entry-missing" && message?.way === "http" && message.role === "original";

/** The doctor may advise to retire a source while the lease of its last reader lasts. The command refuses then. `said` is its error. */
export const isStillRead = (words: readonly string[], said: string): boolean =>
  words.includes("retire") && / still (read|run)\b/.test(said);

/** The doctor finds that the simulation's server does not wait for the disk. */
export const isOurDisk = (code: string): boolean => code === "commits-lost";

/**
 * The doctor says that a sender must repeat requests. It cannot see the repeat if a kill has lost its count.
 * A webhook must have been turned away, in a history with a pause or an outage. Only the way `http` has webhooks.
 */
export const isRepeatUnseen = (
  { journal, pauses }: Pick<View, "journal" | "pauses">,
  code: string,
): boolean =>
  code === "requests-turned-away" &&
  [...journal.sent.values()].some(({ way, wasTurnedAway }) => way === "http" && wasTurnedAway) &&
  (pauses.length > 0 ||
    between(journal, ["cut", "stall", "freeze", "busy pool", "stop"], [0, undefined]).length > 0);

/** The doctor finds the clock that the simulation has set back. */
export const isOurClock = (code: string, { isInstalled }: { readonly isInstalled: boolean }): boolean =>
  code === "clock" && isInstalled;
