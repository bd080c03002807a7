import type { InHand } from "../../store/built-work.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

/** What an erasure from inside a handler must know: it cannot reach the rows of the handler's own transaction. `undefined` if there are none. */
export function inHandOf({ store, name, settings }: LaneContext, items: Batch): InHand | undefined {
  const entersHistory = settings.route.historyMs !== undefined;
  if (!entersHistory && !items.some(isStored)) return undefined;
  return { schema: store.schema, consumer: name.consumer, items, entersHistory };
}

const isStored = ({ pending, copy }: Item): boolean => (pending ?? copy) !== undefined;
