import { notesOf } from "../message/create-message.ts";
import { hasRouteKey, hasStandInKey } from "../message/keyless.ts";
import { isFromOutbox } from "../store/queue/earlier-messages.ts";
import type { Batch, Item } from "./item.ts";
import type { LaneContext } from "./lane-context.ts";
import type { InboxSettings, Order } from "./options.ts";
import { isPassedAfterFailure, isPassedInQuarantine } from "./stored-webhooks/webhook-rules.ts";

/** Leaves a message in the waiting queue, together with the later messages of its key that were taken with it. */
export function leave(context: LaneContext, item: Item): void {
  // A row that stays locked would otherwise hold up every message without a key.
  if (item.conflicts === 0 || !hasRouteKey(item.message)) leaveFollowers(context, item);
  if (item.pending !== undefined) item.pending.grant.hindered = true;
}

/** Leaves the later messages of the item's key, which were taken with it, in the waiting queue. */
export function leaveFollowers({ settings }: LaneContext, item: Item): void {
  if (item.pending !== undefined && (settings.order !== "skip" || isFromOutbox(item)))
    item.pending.grant.isStuck = true;
}

/**
 * Returns the items whose key is free. Of the others, those from the waiting queue stay there, and the rest
 * join the stash.
 */
export function withoutBlocked({ keeper }: LaneContext, batch: Batch): Batch {
  if (keeper === undefined || (keeper.stash.isEmpty() && batch[0]?.pending === undefined)) return batch;
  const { stash } = keeper;
  return batch.filter((item) => {
    const key = item.order;
    if (key === undefined) return true;
    if (item.pending !== undefined) return !item.pending.grant.isStuck && item.pending.run?.begin() !== false;
    if (!stash.has(key)) return true;
    stash.add(item, key, 0);
    return false;
  });
}

/** Whether later messages with the item's key wait until this one is done, or until someone decides about it. */
export const parksKey = ({ keeper, settings }: LaneContext, item: Item): boolean =>
  (keeper !== undefined || notesOf(item.message)?.sentInOrder === true) &&
  settings.order === "park-key" &&
  !isPassedInQuarantine(item) &&
  !isFromOutbox(item) &&
  !hasStandInKey(item.message) &&
  item.message.key !== undefined;

/** What happens to later messages with the item's key if this one fails. */
export const orderAfter = (settings: InboxSettings, item: Item): Order =>
  isPassedAfterFailure(settings, item) || isFromOutbox(item) || hasRouteKey(item.message)
    ? "skip"
    : settings.order;

/** Whether a worker retries a failed message in its lane, in place of putting it off in the waiting queue. */
export const waitsInLane = (settings: InboxSettings, item: Item): boolean =>
  orderAfter(settings, item) === "block" && item.message.key !== undefined;
