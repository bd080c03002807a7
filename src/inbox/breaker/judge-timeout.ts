import { recordLoneTimeout } from "../../store/queue/lone-timeouts.ts";
import type { Failure } from "../failure/failure-policy.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/**
 * So many timeouts of a message use no attempt, although others of its type succeed in between. With the five attempts that follow, it
 * runs 17 times. If a third of all calls time out at random, that happens to one message in 129 million.
 */
const freeTimeouts = 12;

/**
 * Decides whether a call that has timed out uses an attempt. The call may have been billed, so a limit that the program states covers it.
 * Otherwise it counts as an outage, unless this message keeps timing out while others of its type succeed. Rejects if the store does.
 */
export async function judgeTimeout(context: LaneContext, item: Item, failure: Failure): Promise<Failure> {
  const { store, name, settings, breakers } = context;
  if (settings.retry.hasStatedLimit) return { ...failure, counts: true };
  const appliedAgoMs = performance.now() - (await breakers.timedOut(item.source, item.message.type ?? ""));
  if (appliedAgoMs === Infinity) return failure;
  const { digest, producer } = item;
  const timeouts = await recordLoneTimeout(store, name.consumer, { digest, producer, appliedAgoMs });
  return timeouts > freeTimeouts ? { ...failure, counts: true, isProvenOwn: true } : failure;
}
