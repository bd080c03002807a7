import { hasCode } from "../../errors.ts";
import { showValue } from "../../message/show-value.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import type { Stash } from "./stash.ts";
import { RunningElsewhereError } from "./not-at-fault.ts";
import { leave, waitsInLane, withoutBlocked } from "./blocked-keys.ts";
import { causeOf, type Failure, type FailurePolicy, type TryLater } from "./failure-policy.ts";
import { noteBusy } from "./note-busy.ts";
import { putOff } from "./put-off.ts";
import { quarantineDoubtful } from "./quarantine-doubtful.ts";
import { quarantineItem } from "./quarantine-item.ts";
import { waitInLane } from "./wait-in-lane.ts";
import { spareIfAllFail } from "../breaker/spare.ts";

/** What a worker keeps messages with. */
export interface Keeper {
  /** Aborted when the worker begins to stop. */
  readonly stopping: AbortSignal;
  /** Messages of a source that wait in memory, in order, while their key is blocked. */
  readonly stash: Stash;
  /** Called when a message in the waiting queue will be due in so many milliseconds. */
  readonly soon: (delayMs: number) => void;
  /** Called when a failed message has been stored for a retry. */
  readonly onStored?: (item: Item, error: Error) => void;
  /** Whether the worker ends when its messages are done. It then does not wait for a broken handler to be mended. */
  readonly isEnding?: () => boolean;
  /** Whether the worker belongs to the run of a source. */
  readonly isRun?: boolean;
  /** Whether the worker belongs to a scheduled call. */
  readonly isScheduled?: boolean;
  /** Whether the source is paused. It resumes only when the lanes have given back its messages, so no lane may wait. */
  readonly givesBack?: () => boolean;
}

/**
 * For `run` and `work`: a failed message goes to the waiting queue, and later messages with its key wait
 * behind it.
 */
export const keepMessages = (keeper: Keeper): FailurePolicy => ({
  keepsMessages: true,
  ready: (batch) =>
    keeper.stash.isEmpty() && batch[0]?.pending === undefined ? batch : withoutBlocked(keeper.stash, batch),
  postpone(context, item, answer) {
    if (answer.outcome === "busy") void noteBusy(context, item, answer.error);
    const key = item.order;
    if (item.pending !== undefined) leave(context, item);
    // A redelivery for each look at the lease would use up the broker's limit, so it waits in memory, even without a key.
    else if (answer.error instanceof RunningElsewhereError)
      keeper.stash.add(item, key ?? item.digest, answer.retryAfterMs);
    else if (key !== undefined && mayNotBeOvertaken(context, item, answer))
      keeper.stash.add(item, key, answer.retryAfterMs);
    else settle(context, item, answer);
  },
  async failed(context, item, thrown) {
    const isEnding = keeper.isEnding?.() === true;
    const failure = isEnding ? thrown : spareIfAllFail(context, item, thrown);
    if (isEnding && keeper.isRun === true) sayWhatRunWaitsFor(context, item, failure);
    if (waitsInLane(context.settings, item)) return waitInLane(keeper, context, { item, failure });
    const answer = await putOff(context, item, { ...failure, isScheduled: keeper.isScheduled });
    const { error } = failure;
    if (answer.kind === "stored") {
      keeper.onStored?.(item, error);
      keeper.soon(answer.delayMs);
    } else if (answer.kind === "late") await quarantineDoubtful(context, { item, doubt: "late" });
    else if (answer.kind === "exhausted")
      await quarantineItem(context, item, { code: "attempts-exhausted", error, attempts: answer.attempts });
    return false;
  },
});

/** An import that retries without using attempts looks as if it hung. The first two failures are left out, because most outages are short. */
function sayWhatRunWaitsFor({ settings: { log } }: LaneContext, item: Item, failure: Failure): void {
  if (causeOf(failure) !== "outside" || Math.max(item.deferrals, item.pending?.deferrals ?? 0) < 2) return;
  const text =
    `This run cannot end while message ${showValue(item.id)} keeps failing (${log.textOf(failure.error)}). That counts as an outage, ` +
    "and is retried for about a day. You can stop the run, and repeat it later. To give up on timeouts and 429 sooner, set retry.maxElapsedMs.";
  log.repeated("warn", "run-waits", text);
}

/**
 * Whether later messages must wait for this one. Records of a log are applied strictly in order; if another
 * process has taken the log over, it handles them.
 */
function mayNotBeOvertaken({ settings }: LaneContext, item: Item, { outcome, error }: TryLater): boolean {
  if (item.position !== undefined) return !hasCode(error, "log-lost");
  // A redelivery for each wait would use up the queue's delivery limit.
  if (error instanceof KeyHeld) return true;
  return outcome === "busy" && settings.order !== "skip";
}
