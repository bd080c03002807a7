import { showValue } from "../../message/show-value.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Failure } from "../failure/failure-policy.ts";

/** Returns the failure as it is, or one that uses up no attempt if nearly every message of the source fails. */
export function spareIfAllFail(
  { breakers, name, settings }: LaneContext,
  item: Item,
  failure: Failure,
): Failure {
  const seen = { digest: item.digest, error: failure.error, wasSpared: item.pending?.wasSpared === true };
  if (!failure.counts || !breakers.failed(item.source, seen)) return failure;
  const text = `Consumer ${showValue(name.consumer)} counts no attempts until its handler works again.`;
  settings.log.repeated("warn", "spared", text);
  return { ...failure, code: "consumer-failing", counts: false };
}

/** How long such a message waits in the queue, unless a worker calls it earlier: two to four minutes. */
export const sparedDelayMs = (): number => Math.round(120_000 * (1 + Math.random()));
