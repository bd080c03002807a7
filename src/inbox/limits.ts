import type { RetryLimits } from "../queue/retry.ts";
import { usualPace, type Pace } from "./maintenance/effort.ts";

/** Limits that fit every consumer, so they are not options. Tests shorten the times. */
export interface Limits extends RetryLimits {
  /** How long a claim waits for another transaction that claims the same message, in milliseconds. */
  readonly claimLockTimeoutMs: number;
  /** How many deadlocks, lock timeouts and serialization failures a message may meet before it goes back. */
  readonly maxConflicts: number;
  /** How long a message with the key of a calling handler is held back, if that handler may be awaiting it unseen. */
  readonly unseenAwaitMs: number;
  /** The same for a callback of `afterCommit`. */
  readonly unseenCallbackMs: number;
  /** How often deliveries in hand are extended, if the source can do that, in milliseconds. */
  readonly extendEveryMs: number;
  /** How long a run that ends waits for its source to stop, to send acknowledgements, and to close, in milliseconds each. */
  readonly sourceEndMs: number;
  /**
   * How often the progress of a source is recorded, in milliseconds. A source is stopped after four intervals
   * without any.
   */
  readonly progressEveryMs: number;
  /** How often an idle worker looks for waiting messages, in milliseconds. */
  readonly lookEveryMs: number;
  /** How often a run adds its counts to the table `tally`, in milliseconds. */
  readonly tallyEveryMs: number;
  /** Whether the first shared transactions are small, until the time that the handler needs is known. */
  readonly slowStart: boolean;
  /** Whether a stored webhook is retried for days after its last attempt. The test kit cannot wait for that. */
  readonly isPatient: boolean;
  /** How old ids are deleted. */
  readonly cleanup: Pace;
}

export const limits: Limits = Object.freeze({
  claimLockTimeoutMs: 100,
  maxConflicts: 10,
  unseenAwaitMs: 2_000,
  unseenCallbackMs: 100,
  extendEveryMs: 10_000,
  // Longer than any built-in source waits for its broker.
  sourceEndMs: 30_000,
  progressEveryMs: 15_000,
  lookEveryMs: 1_000,
  tallyEveryMs: 10_000,
  slowStart: true,
  isPatient: true,
  cleanup: usualPace,
  jitter: 0.5,
  maxUncountedFailures: 2_880,
  maxUncountedDelayMs: 60_000,
});
