import { isOutage } from "../../store/outage.ts";
import { lastAppliedMs } from "../../store/workers/last-applied.ts";
import type { LaneContext } from "../lane-context.ts";

/** Lets the successes of other processes count for this route's health. Resolves with true if that ends its failing. Never rejects. */
export async function countOthers({ store, name, settings, recent }: LaneContext): Promise<boolean> {
  const { log, route } = settings;
  try {
    return recent.lastApplied(await lastAppliedMs(store, name.consumer, route.storesAs));
  } catch (error) {
    // The lanes report a database that is away.
    if (!isOutage(error)) log.failed("others", "Could not read what other processes apply", error);
    return false;
  }
}
