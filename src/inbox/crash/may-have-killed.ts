import type { Death } from "../../queue/crash-guard.ts";
import type { Item } from "../item.ts";

/** The broker's clock may be ahead. */
const skewMs = 60_000;
const recentMs = 3_600_000;

/** Whether a process that died at this time may have had the message in hand. A message may return hours after the death. */
export function mayHaveKilled({ redelivered, delivery }: Item, death: Death | undefined): boolean {
  if (death === undefined) return false;
  const { uncounted = false, position, brokerTime = -Infinity } = delivery ?? {};
  if (!uncounted && position === undefined) return redelivered;
  // These sources can only guess, and do so after every start. Without the time, one crash would slow their starts down for a week.
  if (brokerTime <= death.at + skewMs) return redelivered || uncounted;
  // A producer may have set the time.
  return redelivered && death.agoMs < recentMs;
}
