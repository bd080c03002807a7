import { notBegun } from "../run/acknowledgements.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { finish } from "../path/finish.ts";
import type { Delivery } from "../source.ts";

const withdrawn = new WeakSet<Delivery>();

/**
 * Marks deliveries that their source reads again. No handler begins them any more, so a message whose earlier ones a failover
 * has lost does not overtake them.
 */
export function withdraw(deliveries: readonly Delivery[]): void {
  for (const delivery of deliveries) withdrawn.add(delivery);
}

export const isWithdrawn = ({ delivery }: Item): boolean => delivery !== undefined && withdrawn.has(delivery);

/** Gives back messages that were withdrawn, and returns the others. */
export function withoutWithdrawn(context: LaneContext, batch: Batch): Batch {
  if (!batch.some(isWithdrawn)) return batch;
  return batch.filter((item) => {
    if (!isWithdrawn(item)) return true;
    finish(context, item, notBegun);
    return false;
  });
}
