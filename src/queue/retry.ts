import { delayAfter, type Delays } from "../util/back-off.ts";
import { aWholeNumber, type OptionRules } from "../util/options/option-rules.ts";

/** When a failed message or effect is tried again. */
export interface RetryOptions {
  /**
   * The wait before the second attempt, in milliseconds. It doubles with each further attempt. Default 1,000.
   *
   * @remarks
   * Jitter shortens each delay at random by up to half. If retries are due while new messages arrive, a route alternates
   * between the two. A message holds no connection while it waits.
   *
   * After ten deadlocks, lock timeouts or serialization failures in a row, the outcome is `busy`, and the message is retried
   * after a short delay.
   */
  readonly delayMs?: number | undefined;
  /** The longest wait between two attempts, in milliseconds. Default 300,000. */
  readonly maxDelayMs?: number | undefined;
  /**
   * The number of failed attempts after which a message goes to quarantine. Default 5. If you leave it out, a webhook that a receiver has
   * stored is retried for three days, as its sender would have done. If you state it, each HTTP call that times out or gets 429 uses an attempt.
   *
   * @remarks
   * If you leave it out, these failures count as an outage, and use no attempts:
   * - A refused connection, a DNS error, or an SQLSTATE that begins with 08, 53, 57P or 58. These never use an attempt.
   * - A timeout of a call, if another message of the route has timed out in the last five minutes. If only one message times
   *   out twelve times, and another of its type has succeeded each time, it uses attempts from then on. A stored webhook
   *   then gets its three days.
   * - An error with 429 in `status`, `statusCode` or `response.status`. A handler's own response with 429 is a refusal
   *   instead. If only one message gets 429, it may be too large for the service, so with `process` or `order: "block"` it
   *   ends as a single timeout does. A stored message keeps waiting, because the cause may be one customer's quota. So does
   *   a message of an import, which logs what it waits for.
   *
   * A stored message goes to quarantine after 2,880 such failures, which take about a day. OpenAI's SDK and node-fetch can
   * report the timeout of a signal as a plain abort, which uses an attempt, so use their `timeout` options.
   */
  readonly maxAttempts?: number | undefined;
  /**
   * How long after its first failed attempt a message may still be tried again, in milliseconds. The next
   * failure sends it to quarantine. Default: no limit. It also ends the retries of HTTP calls that time out or get 429.
   *
   * @remarks
   * For timeouts and 429, the time counts from the message's first such failure. It does not end these retries while nearly
   * every message fails.
   */
  readonly maxElapsedMs?: number | undefined;
  /**
   * While nearly every message fails, as after a bad deployment, no attempts are counted for so many milliseconds. 0 always counts
   * them. Default: one day, or 0 if `maxAttempts` is 1.
   *
   * @remarks
   * While the circuit breaker is open, each process retries three stored messages a second. The failures are kept in
   * PostgreSQL, separately for each schema, so they add up across restarts and scheduled calls. File imports and replays
   * always count attempts, because they have to finish.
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

/** How long a stored webhook is retried by default. Stripe repeats one for as long. */
export const webhookPatienceMs: number = 3 * dayMs;

export const retryRules: OptionRules<RetryOptions> = {
  delayMs: aWholeNumber(0, dayMs),
  maxDelayMs: aWholeNumber(0, 7 * dayMs),
  maxAttempts: aWholeNumber(1, 1_000_000),
  maxElapsedMs: aWholeNumber(0, 3_650 * dayMs),
  maxOutageMs: aWholeNumber(0, 3_650 * dayMs),
};

/** Fills in the defaults of options that follow `retryRules`. */
export function retryPolicies(options: RetryOptions, limits: RetryLimits): RetryPolicies {
  const { delayMs = 1_000, maxDelayMs = 300_000, maxAttempts, maxElapsedMs } = options;
  const { maxOutageMs = maxAttempts === 1 ? 0 : dayMs } = options;
  const growth = { delayMs, factor: 2, jitter: limits.jitter };
  return {
    maxOutageMs,
    hasStatedAttempts: maxAttempts !== undefined,
    webhookPatienceMs: maxAttempts === undefined ? (maxElapsedMs ?? webhookPatienceMs) : 0,
    counted: { ...growth, maxDelayMs, maxAttempts: maxAttempts ?? 5, maxElapsedMs: maxElapsedMs ?? Infinity },
    uncounted: {
      ...growth,
      maxDelayMs: limits.maxUncountedDelayMs,
      maxAttempts: limits.maxUncountedFailures,
      maxElapsedMs: Infinity,
    },
  };
}

/** The wait after a first failure that does not count, in milliseconds. */
export const firstDelay = ({ uncounted }: RetryPolicies): number => delayAfter(uncounted, 1, Math.random);
