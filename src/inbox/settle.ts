import { announce } from "./report/announce.ts";
import type { Item } from "./item.ts";
import type { LaneContext } from "./lane-context.ts";
import type { Processed } from "./outcome.ts";
import { notBegun } from "./run/acknowledgements.ts";

/**
 * Gives an item its outcome: logs it, tells the caller or the run, and answers the copies that followed it.
 * Throws if the item already has an outcome, which is a bug in the inbox.
 */
export function settle(context: LaneContext, item: Item, processed: Processed): void {
  if (item.processed !== undefined) throw new Error(`Message ${JSON.stringify(item.id)} was settled twice.`);
  item.processed = processed;
  if (processed !== notBegun) announce(context, item, processed);
  answer(context, item, processed);
}

/** Tells everyone who waits for an item that was settled, here or as its copy in the worker of a schema. */
export function answer(context: LaneContext, item: Item, processed: Processed): void {
  item.onSettled(processed, item);
  context.inFlight.leave(context, item, processed);
}
