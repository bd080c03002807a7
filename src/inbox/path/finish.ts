// The last step of a message: counts it, logs it, and answers the caller, the broker and the copies. It decides nothing.
import { ignoresMessage } from "../handlers/ignoring.ts";
import type { Item } from "../item.ts";
import { leave, leaveFollowers } from "../key-order.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Processed } from "../../message/outcome.ts";
import { isFromOutbox } from "../../store/queue/earlier-messages.ts";
import { beforeHandler } from "../../store/queue/unapplied.ts";
import { announce } from "../report/announce.ts";
import { notBegun } from "../run/acknowledgements.ts";
import { storesNothing } from "../stored-webhooks/webhook-rules.ts";
import type { Ending } from "./steps.ts";

/** Gives an item its outcome. Throws if it already has one, which is a bug in the inbox. */
export function finish(context: LaneContext, item: Item, processed: Processed): void {
  if (item.processed !== undefined) throw new Error(`Message ${JSON.stringify(item.id)} was settled twice.`);
  item.processed = processed;
  // Its handler is about to run, and gives it the outcome that counts.
  const isStoredFirst = processed.outcome === "stored" && item.request?.unapplied === beforeHandler;
  if (processed !== notBegun && !isStoredFirst) announce(context, item, processed);
  passOutcome(context, item, processed);
}

/** Carries out endings, in their order. */
export function finishAll(context: LaneContext, endings: readonly Ending[]): void {
  for (const ending of endings) {
    const { item } = ending;
    if (!("processed" in ending)) {
      if (ending.staysIn === "queue") leave(context, item);
      else context.keeper!.stash.add(item, ending.key, ending.delayMs);
    } else if (ending.isQuiet === true) passOutcome(context, item, (item.processed = ending.processed));
    else if (ending.after === undefined) finish(context, item, ending.processed);
    else void ending.after.then(() => finish(context, item, ending.processed));
  }
}

/** Tells everyone who waits for an item that has its outcome, here or as its copy in the worker of a schema. */
export function passOutcome(context: LaneContext, item: Item, processed: Processed): void {
  // It holds no key, so only this keeps the next message of its kind from passing it.
  if (isFromOutbox(item) && processed.outcome !== "applied") leaveFollowers(context, item);
  if (storesNothing(item))
    item.request!.isIgnored =
      item.ignoring === true || ignoresMessage(context.settings.route.handler, item.message);
  item.onSettled(processed, item);
  context.inFlight.leave(context, item, processed);
}
