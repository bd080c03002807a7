import { InboxError } from "../errors.ts";

/**
 * What happened to a delivery. `applied`, `duplicate` and `superseded` (a newer version was applied before) are
 * final. `stored`: the body is in the waiting queue or in quarantine. `conflict`, `rejected` and `late`: the body
 * is in quarantine. All of these are acknowledged. `busy` and `failed` messages are delivered again.
 */
export type Outcome =
  "applied" | "duplicate" | "superseded" | "stored" | "conflict" | "rejected" | "late" | "busy" | "failed";

/** The result of one delivery. */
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

/** The result of a call that has returned. The message is applied, stored or in quarantine, so you may acknowledge it. */
export interface SafeResult<Result = unknown> extends Omit<Processed<Result>, "retryAfterMs"> {
  readonly outcome: Exclude<Outcome, "busy" | "failed">;
  readonly settle: "ack";
}

/** `process`, `processBatch` and `accept` reject with this if a message must be delivered again. Its `cause` is the reason, such as the handler's error. */
export class DeliverAgainError extends InboxError {
  override readonly name = "DeliverAgainError";
  /** The result of each message of the call, in order. Acknowledge only those whose `settle` is `"ack"`. */
  declare readonly results: readonly Processed[];
  /** How long to wait before the next delivery, in milliseconds. */
  readonly retryAfterMs: number;

  constructor(results: readonly Processed[]) {
    const left = results.filter(({ settle }) => settle !== "ack");
    const text = `${left.length} of ${results.length} messages are not done, and must be delivered again.`;
    super("deliver-again", text, { cause: (left.find((one) => one.outcome === "failed") ?? left[0])?.error });
    this.retryAfterMs = left.reduce((most, { retryAfterMs = 0 }) => Math.max(most, retryAfterMs), 0);
    // Not enumerable, so that a log does not print what handlers have returned.
    Object.defineProperty(this, "results", { value: results });
  }
}

/** An answer that makes the caller, or the broker, deliver the message again. */
export interface TryLater extends Processed<never> {
  readonly settle: "retry";
  readonly retryAfterMs: number;
  readonly error: Error;
}
