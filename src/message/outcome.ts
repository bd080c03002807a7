/**
 * What happened to a delivery. `applied`, `duplicate` and `superseded` (a newer version was applied before) are
 * final. `stored`: the body is in the waiting queue or in quarantine. `conflict`, `rejected` and `late`: the body
 * is in quarantine. All of these are acknowledged. `busy` and `failed` messages are delivered again.
 */
export type Outcome =
  "applied" | "duplicate" | "superseded" | "stored" | "conflict" | "rejected" | "late" | "busy" | "failed";

/** The result of one delivery. The inbox never throws because of a message: the outcome says what happened. */
export interface Processed<Result = unknown> {
  /** What became of the message. */
  readonly outcome: Outcome;
  /** What to tell the broker. `ack` only if the work, or the body, is safely committed. */
  readonly settle: "ack" | "retry";
  /** With `retry`: deliver it again after at least this many milliseconds. */
  readonly retryAfterMs?: number | undefined;
  /** What the handler returned, if this call applied the message. With `keepResults`, also for a `duplicate`. */
  readonly result?: Result | undefined;
  /**
   * With `stored`, if this delivery put the message into the waiting queue: it waits for its next `attempt`,
   * behind its `key`, or for a `worker`. Missing if the body was stored before.
   */
  readonly waitsFor?: "attempt" | "key" | "worker" | undefined;
  /** Why it is `rejected`, `conflict`, `late`, `busy` or `failed`, or why it is `stored` for another attempt. */
  readonly error?: Error | undefined;
  /** The number of failed attempts so far, if this one failed. */
  readonly attempts?: number | undefined;
}

/** An answer that makes the caller, or the broker, deliver the message again. */
export interface TryLater extends Processed<never> {
  readonly settle: "retry";
  readonly retryAfterMs: number;
  readonly error: Error;
}
