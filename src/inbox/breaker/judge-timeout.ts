import { recordLoneTimeout, sinceFirstTimeout } from "../../store/queue/lone-timeouts.ts";
import { waitsInLane } from "../key-order.ts";
import type { Failure } from "../failure/failure.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { spareIfAllFailAnywhere } from "./spare.ts";

/**
 * So many timeouts of a message use no attempt, although others of its type succeed in between. With the five attempts that follow, it
 * runs 17 times. If a third of all calls time out at random, that happens to one message in 129 million.
 */
const freeTimeouts = 12;

/**
 * Decides whether a call that has timed out uses an attempt. The call may have been billed, so a stated `maxAttempts` covers it, and
 * a stated `maxElapsedMs` ends it. Otherwise it counts as an outage, unless only this message keeps timing out while others of its type
 * succeed. The same holds for 429, unless the message is stored. Rejects if the store does.
 */
export async function judgeTimeout(
  context: LaneContext,
  item: Item,
  { failure, kind }: { readonly failure: Failure; readonly kind: "timeout" | "rate-limit" },
): Promise<Failure> {
  const { store, name, settings, breakers } = context;
  if (settings.retry.hasStatedAttempts) return { ...failure, counts: true };
  const { digest, producer } = item;
  // One shop's quota looks like a lone 429, and may last for hours. A stored message can wait for that, and its retries end by themselves.
  if (kind === "rate-limit" && waitsInQueue(context, item)) {
    breakers.of(item.source).rateLimits.note(digest, performance.now());
    return judgeElapsed(context, item, failure);
  }
  const appliedAt = await breakers.callFailed(item, kind === "timeout" ? "timeouts" : "rateLimits");
  const appliedAgoMs = performance.now() - appliedAt;
  const inTime = await judgeElapsed(context, item, failure);
  if (inTime !== failure) return inTime;
  if (appliedAgoMs === Infinity) return failure;
  const timeouts = await recordLoneTimeout(store, name.consumer, { digest, producer, appliedAgoMs });
  if (timeouts > freeTimeouts) return { ...failure, counts: true, isProvenOwn: true };
  // A 429 comes at once. Without growing waits, a caller would use up these runs before a quota of one minute has ended.
  return kind === "rate-limit" ? { ...failure, loneRateLimits: timeouts } : failure;
}

/** Whether a failed message is in the waiting queue, or is about to be stored there. */
const waitsInQueue = ({ keeper, settings }: LaneContext, item: Item): boolean =>
  item.pending !== undefined ||
  (keeper !== undefined ? !waitsInLane(settings, item) : item.request?.isInHand === true);

/**
 * Ends the retries of a timeout or of 429 at a stated `maxElapsedMs`, although they use no attempts. As with any error, that does not
 * apply while nearly every message fails. Rejects if the store does.
 */
async function judgeElapsed(context: LaneContext, item: Item, failure: Failure): Promise<Failure> {
  const { store, name, settings } = context;
  const { maxElapsedMs } = settings.retry.counted;
  if (maxElapsedMs === Infinity) return failure;
  const { counts } = await spareIfAllFailAnywhere(context, item, { ...failure, counts: true });
  const isOver = counts && (await sinceFirstTimeout(store, name.consumer, item)) >= maxElapsedMs;
  return isOver ? { ...failure, counts: true, isProvenOwn: true, isOutOfTime: true } : failure;
}
