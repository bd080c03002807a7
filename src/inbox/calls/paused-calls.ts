// A call can wait long for its key or for a connection, so the pause is checked again right before its handler.
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { answer } from "../settle.ts";

const isCall = (item: Item): boolean => item.isCall;

/** Asks in the call's own transaction, because the pool may be too slow to answer. `undefined` if there is no need. */
export const askAboutPause = (
  { pause }: LaneContext,
  tx: LaneTransaction,
  batch: Batch,
): Promise<void> | undefined =>
  batch.some(isCall) && !pause.isOn && pause.isOutdated
    ? pause.refreshWith((schema) => tx.isPaused(schema))
    : undefined;

/** Whether the consumer is paused, and one of these messages is from a call. */
export const meetsPause = ({ pause }: LaneContext, batch: Batch): boolean => pause.isOn && batch.some(isCall);

/** Tells the callers of a paused consumer to come again. That is not logged or counted as a failure. Returns the other messages. */
export function withoutPaused(context: LaneContext, batch: Batch): Batch {
  if (!meetsPause(context, batch)) return batch;
  for (const item of batch.filter(isCall)) {
    item.processed = context.pause.answer;
    answer(context, item, item.processed);
  }
  return batch.filter((item) => !isCall(item));
}
