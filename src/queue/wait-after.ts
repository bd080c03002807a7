import type { AttemptCount } from "../store/queue/attempts.ts";
import { delayAfter } from "../util/back-off.ts";
import type { RetryPolicies, RetryPolicy } from "./retry.ts";

/**
 * What has failed. `call`: a message that its caller or its sender must deliver again. `in lane`: a message that waits in memory, with
 * `order: "block"`. `webhook`: a stored webhook, in a worker. `message`: any other message that the inbox retries.
 */
export type FailedWork = "call" | "in lane" | "message" | "webhook";

/**
 * Why it has failed. `own`: by itself, which uses an attempt. `asked`: the handler returned `retryIn`. `broken`: nearly every message
 * fails. `outside`: something else, such as a service that is down.
 */
export type Cause = "own" | "asked" | "broken" | "outside";

/** A failed attempt, and those before it. */
export interface FailedWith extends AttemptCount {
  readonly work: FailedWork;
  readonly cause: Cause;
  /** The wait that the handler has asked for, in milliseconds. */
  readonly askedMs?: number | undefined;
  /** The failures in a row that used no attempt, this one included. */
  readonly deferrals?: number;
  /** For a call: how often only this message has got 429. Nothing else makes a caller wait longer without using an attempt. */
  readonly loneRateLimits?: number | undefined;
  /** Whether later webhooks with its key go on without it, although it may not have failed by itself. */
  readonly isOvertaken?: boolean;
  /** For a stored webhook with a key. */
  readonly limits?: WaitLimits | undefined;
}

/** The wait until the next attempt. */
export interface Wait {
  readonly delayMs: number;
  /** Set if the message waits with this code, in place of that of its failure. */
  readonly code?: "webhook-failing";
}

/** Limits the usual backoff, in milliseconds. `mostMs` wins. */
export interface WaitLimits {
  readonly leastMs: number;
  readonly mostMs: number;
}

const hourMs = 3_600_000;

/** Decides how long a failed message waits, or that it goes to quarantine. `random` returns a number from 0 to 1. */
export function waitAfter(
  retry: RetryPolicies,
  failed: FailedWith,
  random = Math.random,
): Wait | "quarantine" {
  const { work, cause, askedMs = 0, deferrals = 1, isOvertaken = false } = failed;
  const { leastMs = 0, mostMs = Infinity } = failed.limits ?? {};
  if (cause === "broken" && !isOvertaken && work !== "call" && work !== "in lane")
    return { delayMs: brokenWaitMs(random) };
  if (cause === "asked") return { delayMs: askedMs };
  const isWebhook = work === "webhook";
  if (cause !== "own" && work === "call")
    return { delayMs: delayAfter(retry.uncounted, failed.loneRateLimits || 1, random) };
  // The usual limit lasts for over a day, so three times as many last for three days. Shorter waits need more.
  const times = (isWebhook ? 3 : 1) * Math.max(1, retry.uncounted.maxDelayMs / mostMs);
  const uncounted = { ...retry.uncounted, maxAttempts: times * retry.uncounted.maxAttempts };
  const wait =
    cause === "own"
      ? (within(retry.counted, failed, random) ?? (isWebhook ? patient(retry, failed, random) : undefined))
      : within(uncounted, { attempts: deferrals, elapsedMs: 0 }, random);
  if (wait === undefined) return "quarantine";
  return { ...wait, delayMs: Math.min(Math.max(wait.delayMs, leastMs), mostMs) };
}

/** Two to four minutes, unless a worker calls the message earlier. */
export const brokenWaitMs = (random: () => number): number => Math.round(120_000 * (1 + random()));

const within = (policy: RetryPolicy, count: AttemptCount, random: () => number): Wait | undefined =>
  count.attempts >= policy.maxAttempts || count.elapsedMs >= policy.maxElapsedMs
    ? undefined
    : { delayMs: delayAfter(policy, count.attempts, random) };

/**
 * The inbox owes a stored webhook what its sender would have done: days of retries. The waits grow with its age, up to an hour. After an
 * operator's retry, it returns to quarantine as soon as any other message.
 */
function patient(retry: RetryPolicies, failed: FailedWith, random: () => number): Wait | undefined {
  const { attempts, elapsedMs, isRetried } = failed;
  if (isRetried === true || elapsedMs >= retry.webhookPatienceMs) return undefined;
  const byAgeMs = Math.min(Math.round(elapsedMs / 20), hourMs);
  return { delayMs: Math.max(delayAfter(retry.counted, attempts, random), byAgeMs), code: "webhook-failing" };
}
