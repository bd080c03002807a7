import { InboxError } from "../../errors.ts";
import { logConflicts } from "../report/announce.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { firstDelay } from "../../queue/retry.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import { asError } from "./classify-error.ts";

/** For messages that failed through no fault of their own: they are tried again, and no attempt is used up. */
export function failUncounted(context: LaneContext, batch: Batch, thrown: unknown): void {
  const error = asError(thrown);
  for (const item of batch) {
    const retryAfterMs = firstDelay(context.settings.retry);
    context.failures.postpone(context, item, { outcome: "failed", settle: "retry", retryAfterMs, error });
  }
}

/** For a message that another transaction has claimed. */
export function busy(context: LaneContext, item: Item, cause?: unknown): void {
  context.upkeep.metLock();
  const text = "Another transaction holds the claim of this message.";
  tryLater(context, item, new InboxError("busy", text, { cause }));
}

/** Another process was running the message, and only the end of its lease will tell whether it has died. */
export class RunningElsewhereError extends InboxError {
  constructor() {
    super("busy", "Another process is running this message, or has just died with it.");
  }
}

/** How often a message that waits for another process looks again. */
export const leaseCheckMs = 1_000;

/** For a message that must wait until another process has finished it, or counts as dead. */
export function runningElsewhere(context: LaneContext, item: Item): void {
  const answer = { outcome: "busy", settle: "retry", retryAfterMs: leaseCheckMs } as const;
  context.failures.postpone(context, item, { ...answer, error: new RunningElsewhereError() });
}

/** For a message that has waited too long for another handler of its key. Returns what to try next: nothing. */
export function keyHeld(context: LaneContext, item: Item, error: KeyHeld = new KeyHeld()): readonly Batch[] {
  tryLater(context, item, error);
  return [];
}

/** For a message that met the locks of other transactions too often. */
export function hindered(context: LaneContext, item: Item, cause: unknown): void {
  logConflicts(context, item, cause);
  const text = `Other transactions were in the way ${item.conflicts} times.`;
  tryLater(context, item, new InboxError("transaction-conflict", text, { cause }));
}

function tryLater(context: LaneContext, item: Item, error: InboxError): void {
  const retryAfterMs = Math.round(context.settings.transaction.claimLockTimeoutMs * (1 + Math.random()));
  context.failures.postpone(context, item, { outcome: "busy", settle: "retry", retryAfterMs, error });
}
