import { showValue } from "../../util/show-value.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { isRefusal, type Failure } from "../failure/failure.ts";

/** Returns the failure as it is, or one that uses up no attempt if nearly every message of the source fails. */
export function spareIfAllFail(context: LaneContext, item: Item, failure: Failure): Failure {
  if (failure.isProvenOwn === true) return failure;
  const seen = { digest: item.digest, error: failure.error, wasSpared: item.pending?.wasSpared === true };
  if (failure.counts) context.breakers.failed(item.source, { ...seen, isRefusal: isRefusal(failure.error) });
  return judged(context, item, failure);
}

/** The same for a caller, whose process may be new. Before a failure counts, this asks what other processes have met. */
export async function spareIfAllFailAnywhere(
  context: LaneContext,
  item: Item,
  failure: Failure,
): Promise<Failure> {
  const own = spareIfAllFail(context, item, failure);
  if (!own.counts || own.isProvenOwn === true) return own;
  await context.breakers.memory.sync();
  return judged(context, item, failure);
}

function judged({ breakers, name, settings }: LaneContext, item: Item, failure: Failure): Failure {
  if (!failure.counts || !breakers.spares(item.source, failure.error)) return failure;
  const text = `Consumer ${showValue(name.consumer)} counts no attempts until its handler works again.`;
  settings.log.repeated("warn", "spared", text);
  return { ...failure, code: "consumer-failing", counts: false };
}
