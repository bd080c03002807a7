// Who waits for whom among the stored webhooks of one route and key, and what a failure changes. `Round` applies this in a worker.
import type { RetryPolicies } from "../../queue/retry.ts";
import type { Cause, WaitLimits } from "../../queue/wait-after.ts";
import type { FailedState, StoredWebhook } from "../../store/queue/webhook-state.ts";

/** The stored webhooks of one route and key, oldest first. */
export type Line = readonly StoredWebhook[];

/** Whether a webhook waits for the cause of a failure to end. Such webhooks keep their order among themselves. */
export const hasFailed = ({ state }: StoredWebhook): boolean =>
  state !== "untried" && state !== "held" && state !== "unordered";

/** Whether no worker has tried a webhook yet. No later stored webhook runs before it has. */
export const isUntried = ({ state }: StoredWebhook): boolean =>
  state === "untried" || state === "held" || state === "untried-copy";

/** The types that at least two of these webhooks have. One failure may be a bad event, and two say something about their type. */
export function repeatedTypes(webhooks: Line): ReadonlySet<string> {
  const types = webhooks.map(({ type }) => type);
  return new Set(types.filter((type, i) => types.indexOf(type) < i));
}

/** The types of which some events keep failing while others work. */
export const mixedTypes = (line: Line): ReadonlySet<string> =>
  repeatedTypes(line.filter(({ state }) => state === "isolated"));

/** The types whose failures are known not to concern a webhook of this type. The overtaken webhooks are the record of that, while they wait. */
export function unrelatedTypes(line: Line, type: string): ReadonlySet<string> {
  const overtaken = line.filter((one) => one.state === "overtaken" && one.type !== type);
  return new Set([...overtaken.map((one) => one.type), ...mixedTypes(line)]);
}

/** The default delays of these retries are at most 1, 2, 4 and 8 seconds. */
const firstRetries = 4;
/** Later webhooks wait for 15 seconds at most. A worker needs up to a second of that to find the retry, and then to find them. */
const keepsPlaceMs = 14_000;

/**
 * Returns the first webhook that keeps its place although it has failed. Its sender got 202, and has gone on to the next event. Without
 * the inbox, a sender that keeps its order would have repeated it first. So later webhooks wait for its first retries, if those are due soon.
 *
 * Behind two failed webhooks of its type, a webhook keeps no place. Otherwise a stream of bad events would hold up its key for good.
 */
export function placeKeeper(line: Line): StoredWebhook | undefined {
  const ofType = new Map<string, number>();
  return line.filter(hasFailed).find(({ state, type, isCopy, failures, failingMs, dueInMs }) => {
    const earlier = ofType.get(type) ?? 0;
    ofType.set(type, earlier + 1);
    const isEarly = failures > 0 && failures <= firstRetries && failingMs + dueInMs <= keepsPlaceMs;
    return isEarly && earlier < 2 && !isCopy && (state === "failing" || state === "blocking");
  });
}

/**
 * Whether a new request must be stored behind a line.
 *
 * During an outage, or once the handler counts as broken, new webhooks wait behind the failed ones. In a request with
 * several events, each event gets its place in the line only when it is stored. So a webhook with the same key can go
 * first while another is still being stored, as during the retries after a lost connection.
 */
export function mustWait(line: Line, type: string): boolean {
  if (placeKeeper(line) !== undefined) return true;
  const unrelated = unrelatedTypes(line, type);
  return line.some(
    (one) =>
      one.state === "untried" ||
      one.state === "held" ||
      (one.state === "blocking" && !unrelated.has(one.type)),
  );
}

/** Whether the repeat of a stored webhook must be left to a worker, which knows when it may pass the earlier ones. */
export const repeatMustWait = (earlier: Line): boolean => earlier.some(({ state }) => state !== "unordered");

/** A failed run of a stored webhook. */
export interface FailedRun {
  readonly cause: Cause;
  readonly tookMs: number;
  /** Whether its handler has answered with a status from 300 to 499. */
  readonly isRefused: boolean;
  /** Whether it ran in a scheduled call. */
  readonly isScheduled: boolean;
  /** The types that are known to work while it fails: from a trial before this run, or from `mixedTypes`. */
  readonly workingTypes: readonly string[];
}

/** A failed run of this length has probably waited for a timeout. */
export const slowRunMs = 1_000;

/** The state of a webhook after a failed run. */
export function stateAfter({ state, type, dueInMs }: StoredWebhook, run: FailedRun): FailedState {
  const { cause, workingTypes } = run;
  if (cause === "asked") return "unordered";
  // A scheduled call would be over before the later webhooks had their turn.
  const isTooSlow = run.isScheduled && run.tookMs >= slowRunMs;
  if (isTooSlow && (cause === "outside" || (cause === "own" && dueInMs > 0))) return "unordered";
  if (state === "isolated" || (cause !== "own" && workingTypes.includes(type))) return "isolated";
  if (state === "overtaken") return state;
  if (cause === "own") return "failing";
  return workingTypes.length > 0 || run.isRefused ? "overtaken" : "blocking";
}

const hourMs = 3_600_000;

/** The longest usual waits between two tries, in milliseconds. */
export interface LongestWaits {
  /** After a failure that has used an attempt. */
  readonly maxDelayMs: number;
  /** After any other failure. */
  readonly maxRestMs: number;
}

/** Returns those of a route. An outage does not make a webhook rest for longer than any other message. */
export const longestWaits = ({ counted, uncounted }: RetryPolicies): LongestWaits => ({
  maxDelayMs: counted.maxDelayMs,
  maxRestMs: Math.min(counted.maxDelayMs, uncounted.maxDelayMs),
});

/**
 * Limits the wait of a webhook that has just got its state. A run that waits for a timeout holds the key meanwhile, so
 * such webhooks rest, and the longer the further back they are. The first two of each state are due within `LongestWaits`,
 * and a success wakes the others. Two, because the first may be a bad event.
 *
 * For example, if a trial fails after 5 seconds, that webhook's next attempt comes 100 seconds later, or up to an hour
 * later if many wait before it. A key's two oldest webhooks are tried within a minute after an outage, or within
 * `retry.maxDelayMs` after their own failure. So a running service resumes within that time once the cause is fixed,
 * oldest first.
 *
 * The worker needs several tries to learn that only some webhooks of a key fail. A webhook that has failed once waits for
 * another try of the failing webhooks before it, and may need a trial of its own. These extra tries use no attempts, but
 * they hold the key. So handlers should give their external calls a timeout of a few seconds. Even dozens of quick
 * failures can hold up a key's good webhooks for a minute or more.
 */
export function waitLimits(
  line: Line,
  { position, state }: StoredWebhook,
  run: FailedRun & LongestWaits & { readonly deferrals: number },
): WaitLimits {
  const { cause, tookMs } = run;
  const none = { leastMs: 0, mostMs: Infinity };
  // The breaker probes a broken handler.
  if (cause === "asked" || (cause === "broken" && state === "blocking")) return none;
  const restMs = (times: number): number =>
    cause === "own" || tookMs < slowRunMs ? 0 : Math.min(Math.round(20 * tookMs * times), hourMs);
  if (state === "unordered") return { ...none, leastMs: restMs(run.deferrals + 1) };
  const earlier = line.filter((one) => one.position < position);
  const rank = earlier.filter((one) => one.state === state || one.state === "overtaken").length;
  const leastMs = state === "blocking" && earlier.length === 0 ? 0 : restMs(Math.max(rank, 1));
  if (rank > 1) return { ...none, leastMs };
  return { leastMs, mostMs: Math.max(cause === "own" ? run.maxDelayMs : run.maxRestMs, slowRunMs) };
}

/** Whether a resting webhook becomes due when an earlier one has recovered. A short backoff between attempts keeps its time. */
export const wakesUp = (webhook: StoredWebhook, { maxRestMs }: LongestWaits): boolean =>
  webhook.state === "blocking" ? webhook.dueInMs > 0 : hasFailed(webhook) && webhook.dueInMs > maxRestMs;
