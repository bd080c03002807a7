import type { Stuck } from "../store/stuck/stuck.ts";
import type { RelayLimits } from "./limits.ts";

/** How one destination is doing, as this relay sees it. */
export interface DestinationHealth {
  /** `paused`: it or the database does not answer, so the relay is backing off. For `inbox pause`, see `pausedByOperator`. `failing`: nearly all of its last 100 effects failed. */
  readonly state: "open" | "paused" | "failing";
  /** Effects that were taken and have no result yet. */
  readonly inHand: number;
  /** Since the relay started. */
  readonly sent: number;
  /** Attempts that were not confirmed, since the relay started. */
  readonly failed: number;
  /** Milliseconds since the last confirmation. `undefined` before the first one. */
  readonly lastSentMs: number | undefined;
  /** Milliseconds until it is tried again. `undefined` unless the relay is backing off. */
  readonly pausedForMs: number | undefined;
  /** Why the last attempt failed. `undefined` if an effect was sent since. */
  readonly lastError: string | undefined;
  /** From how many of its recipients the relay is backing off, such as customers with their own URLs. */
  readonly pausedRecipients: number;
  /** Set while its effects wait because someone has run `inbox pause`. `state` is `open` then, so that nothing restarts the process. */
  readonly pausedByOperator?: true | undefined;
  /** Set while effects wait for a rate limit: that of the whole `destination`, or those of some `tenants`. */
  readonly rateLimited?: "destination" | "tenants" | undefined;
  /** Its effects that have been failing or overdue for a minute, as of 15 seconds ago at most. Missing if there are none. */
  readonly stuck?: readonly Stuck[] | undefined;
}

/** No destination gets anything while the relay's database is away or locked. */
export const withProblem = (health: DestinationHealth, problem: string | undefined): DestinationHealth =>
  problem === undefined ? health : { ...health, state: "paused", lastError: problem };

/** How often a relay writes its health to the database, in milliseconds. */
export const reportEveryMs = 2_000;

/** Reports every two seconds at least, also if each report waits for a look. Returns a function that reports a last time. */
export function reportRegularly(
  report: (closed: boolean) => Promise<void>,
  { quietPollMs }: RelayLimits,
): () => Promise<void> {
  const everyMs = Math.min(reportEveryMs, 4 * quietPollMs);
  let reporting = report(false);
  const timer = setInterval(() => {
    reporting = reporting.then(() => report(false));
  }, everyMs);
  return async () => {
    clearInterval(timer);
    await reporting;
    await report(true);
  };
}
