import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../errors.ts";
import { isOutOfDate } from "../../store/drivers/pending.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import { delayAfter, type Delays } from "../../util/back-off.ts";
import { isIgnoredResult } from "../handler.ts";
import { afterIgnored } from "./after-ignored.ts";
import { blameOf } from "./blame.ts";
import { OutOfTurn } from "../handlers/turns.ts";
import { classifyError, isStoreAway, kindOfFailure } from "./classify-error.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Begun } from "../worker/pace.ts";
import { failedAlone } from "./failed-alone.ts";
import { connectionLost } from "../crash/lost-connection.ts";
import { busy, failUncounted, hindered, keyHeld } from "./not-at-fault.ts";
import { split, tellRetry } from "./split.ts";
import { isOwnStoreAway, storeAway } from "../outage/store-away.ts";
import { withoutWithdrawn } from "../outage/withdrawn.ts";

/** PostgreSQL's code for a lock timeout. */
const lockNotAvailable = "55P03";

const conflictDelays: Delays = { delayMs: 2, factor: 2, maxDelayMs: 128, jitter: 1 };

/**
 * Decides what to try after handlers or the commit failed and the transaction was rolled back. The batches
 * are tried in order, so the messages of a key keep theirs. Splitting finds the message at fault without
 * savepoints, which would slow down every batch.
 */
export async function afterRollback(
  context: LaneContext,
  batch: Batch,
  { error, ...begun }: Begun & { readonly error: unknown },
): Promise<readonly Batch[]> {
  const { settings, suspects } = context;
  const blame = blameOf(error);
  const { failure } = blame;
  if (await isOwnStoreAway(context, failure)) return connectionLost(context, batch, blame);
  const loss = await context.store.lossBehind?.(failure);
  if (loss !== undefined) return storeAway(context, batch, loss);
  const wanted = withoutWithdrawn(context, batch);
  if (wanted.length < batch.length) return [wanted];
  if (failure instanceof OutOfTurn) return [batch];
  if (failure instanceof KeyHeld && batch.length === 1) return keyHeld(context, batch[0]!, failure);
  if (hasCode(failure, "lease-lost")) {
    failUncounted(context, batch, failure);
    return [];
  }
  if (isIgnoredResult(failure))
    return batch.length > 1 ? split(context, batch, blame) : afterIgnored(context, batch[0]!, failure);
  const kind = kindOfFailure(failure, settings);
  if (kind === "conflict" && batch.length > 1 && !isOutOfDate(failure)) {
    context.pace.conflicted(batch.length, begun);
    if (blame.item !== undefined) blame.item.conflicts++;
    return split(context, batch, blame);
  }
  if (kind === "conflict") return afterConflict(context, batch, failure);
  if (batch.length > 1) return split(context, batch, blame);
  suspects.clear(batch);
  return failedAlone(context, batch[0] as Item, { thrown: failure, kind });
}

/** Decides what to try after the claim failed. No handler has run. */
export async function afterFailedClaim(
  context: LaneContext,
  batch: Batch,
  error: unknown,
): Promise<readonly Batch[]> {
  if (isStoreAway(error)) return storeAway(context, batch, error);
  const loss = await context.store.lossBehind?.(error);
  if (loss !== undefined) return storeAway(context, batch, loss);
  const kind = classifyError(error);
  if (batch.length === 1 && hasCode(error, lockNotAvailable)) {
    // The claim has waited for the other transaction already.
    busy(context, batch[0] as Item, error);
    return [];
  }
  if (kind === "conflict") return afterConflict(context, batch, error);
  if (batch.length > 1) return split(context, batch, { failure: error });
  return failedAlone(context, batch[0] as Item, { thrown: error, kind });
}

/** Other transactions were in the way: tries smaller batches, then the single message a few times more. */
async function afterConflict(context: LaneContext, batch: Batch, error: unknown): Promise<readonly Batch[]> {
  if (batch.length > 1) return split(context, batch, { failure: error });
  const item = batch[0] as Item;
  item.conflicts++;
  if (item.conflicts > context.settings.limits.maxConflicts) {
    hindered(context, item, error);
    return [];
  }
  await sleep(delayAfter(conflictDelays, item.conflicts, Math.random));
  return tellRetry(context, [batch], error);
}
