import { delayAfter, type Delays } from "../util/back-off.ts";
import { checkNames, type OptionNames } from "../options/known-options.ts";
import { wholeNumber } from "../options/whole-number.ts";
import { tuned } from "../util/tuning.ts";

/** When a failed message or effect is tried again. */
export interface RetryOptions {
  /** The wait before the second attempt, in milliseconds. It doubles with each further attempt. Default 1,000. */
  readonly delayMs?: number | undefined;
  /** The longest wait between two attempts, in milliseconds. Default 300,000. */
  readonly maxDelayMs?: number | undefined;
  /**
   * The number of failed attempts after which a message goes to quarantine. Default 5. If you leave it out, a webhook that a receiver has
   * stored is retried for three days, as its sender would have done. If you state it, each HTTP call that times out or gets 429 uses an attempt.
   */
  readonly maxAttempts?: number | undefined;
  /**
   * How long after its first failed attempt a message may still be tried again, in milliseconds. The next
   * failure sends it to quarantine. Default: no limit. It also ends the retries of HTTP calls that time out or get 429.
   */
  readonly maxElapsedMs?: number | undefined;
  /**
   * While nearly every message fails, as after a bad deployment, no attempts are counted for so many milliseconds. 0 always counts
   * them. Default: one day, or 0 if `maxAttempts` is 1.
   */
  readonly maxOutageMs?: number | undefined;
}

/** How long to wait between attempts, and when to give up. */
export interface RetryPolicy extends Delays {
  readonly maxAttempts: number;
  readonly maxElapsedMs: number;
}

/**
 * `counted`: after failures of the message. `uncounted`: after lost connections and the like, which use up no
 * attempts.
 */
export interface RetryPolicies {
  readonly counted: RetryPolicy;
  readonly uncounted: RetryPolicy;
  readonly maxOutageMs: number;
  /** Whether the program has stated `maxAttempts`. */
  readonly hasStatedAttempts: boolean;
  /** How long a stored webhook is retried, although it has used up its attempts. */
  readonly webhookPatienceMs: number;
  /** The same for the copy of a webhook. `maxAttempts` counts its sender's deliveries, which may still come. */
  readonly copyPatienceMs: number;
}

/** The part of the rules that is not up to the user. */
export interface RetryLimits {
  /**
   * The part of each wait before a retry that is random, so that messages that failed together do not return
   * together.
   */
  readonly jitter: number;
  /**
   * How often in a row a message may fail through no fault of its own. At one attempt a minute this is more
   * than a day. The limit exists because a message can name a host that never answers.
   */
  readonly maxUncountedFailures: number;
  /** The longest wait after such a failure, in milliseconds. */
  readonly maxUncountedDelayMs: number;
}

const dayMs = 86_400_000;

const names: OptionNames<RetryOptions> = {
  delayMs: true,
  maxDelayMs: true,
  maxAttempts: true,
  maxElapsedMs: true,
  maxOutageMs: true,
};

/** Checks every option. Throws `invalid-option` with the field, its rule and the value. */
export function retryPolicies(options: RetryOptions, limits: RetryLimits): RetryPolicies {
  checkNames("retry.", options, names);
  const { maxElapsedMs } = options;
  const delayMs = wholeNumber("retry.delayMs", options.delayMs, 1_000, 0, dayMs);
  const growth = tuned(options, { factor: 2, jitter: limits.jitter });
  const usualOutageMs = options.maxAttempts === 1 ? 0 : dayMs;
  return {
    maxOutageMs: wholeNumber("retry.maxOutageMs", options.maxOutageMs, usualOutageMs, 0, 3_650 * dayMs),
    hasStatedAttempts: options.maxAttempts !== undefined,
    webhookPatienceMs: options.maxAttempts === undefined ? (maxElapsedMs ?? 3 * dayMs) : 0,
    copyPatienceMs: maxElapsedMs ?? 3 * dayMs,
    counted: {
      ...growth,
      delayMs,
      maxDelayMs: wholeNumber("retry.maxDelayMs", options.maxDelayMs, 300_000, 0, 7 * dayMs),
      maxAttempts: wholeNumber("retry.maxAttempts", options.maxAttempts, 5, 1, 1_000_000),
      maxElapsedMs:
        maxElapsedMs === undefined
          ? Infinity
          : wholeNumber("retry.maxElapsedMs", maxElapsedMs, 0, 0, 3_650 * dayMs),
    },
    uncounted: {
      ...growth,
      delayMs,
      maxDelayMs: limits.maxUncountedDelayMs,
      ...tuned(options, { environment: {} }).environment,
      maxAttempts: limits.maxUncountedFailures,
      maxElapsedMs: Infinity,
    },
  };
}

/** The wait after a first failure that does not count, in milliseconds. */
export const firstDelay = ({ uncounted }: RetryPolicies): number => delayAfter(uncounted, 1, Math.random);
