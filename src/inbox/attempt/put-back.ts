import { partsOf } from "../batch-parts.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Lane } from "../worker/lanes.ts";
import { allLocksOf } from "./key-turn.ts";

/** Whether messages with other keys may overtake one that waits for its key. `lanes: 1` keeps the order of arrival. */
export const mayPutBack = ({ settings }: LaneContext, lane: Lane | undefined): lane is Lane =>
  lane !== undefined && !settings.keepsArrival;

/**
 * Takes the messages whose key is held out of a batch, with those that must stay behind them, and returns the others. They go back to
 * the lanes, so a batch never waits for one key while it has others.
 */
export const putBack = (lane: Lane, batch: Batch, isHeld: (item: Item) => boolean): Batch =>
  batch.filter((item) => {
    const before = lane.resting?.get(item.order);
    if (before !== undefined) before.push(item);
    else if (!isHeld(item)) return true;
    else {
      item.keyMisses++;
      (lane.resting ??= new Map()).set(item.order, [item]);
    }
    return false;
  });

/** What to try of a batch with several keys, of which other handlers have some. A single part may go on in the same transaction. */
export function withFreeKeys(
  context: LaneContext,
  batch: Batch,
  { lane, held }: { readonly lane: Lane | undefined; readonly held: ReadonlySet<string> },
): readonly Batch[] {
  if (held.size === 0) return [batch];
  const isHeld = (item: Item): boolean =>
    item.message.key !== undefined && allLocksOf(context, item).some((lock) => held.has(lock));
  if (!mayPutBack(context, lane)) return partsOf(batch, batch.find(isHeld));
  const free = putBack(lane, batch, isHeld);
  return free.length === 0 ? [] : [free];
}
