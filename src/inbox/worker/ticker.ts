import type { Placed } from "../../store/queue/take.ts";
import type { ScheduleLook } from "../../store/schedules/schedule-look.ts";
import type { Share } from "../share.ts";

/** A tick that this process has stored. */
export interface StoredTick extends Placed {
  readonly route: string;
}

/** The schedules of a started consumer, as its poll sees them. */
export interface Ticker {
  /** Returns the `scheduleLookValues`. */
  lookValues(): readonly unknown[];
  /** Declares the schedules whose row is missing, ended, or left by a process that is gone. */
  reclaim(): Promise<void>;
  /** Stores the due ticks of these routes. */
  store(routes: readonly string[]): Promise<{ readonly ticks: readonly StoredTick[] }>;
}

/** Where a consumer's schedules meet its poll. A replay has another share, so it never stores a tick. */
export interface Ticking {
  /** Set once the service has declared its schedules. */
  ticker?: Ticker | undefined;
  /** The id of this process in the table `worker`. */
  workerId?: string;
  /** Makes the poll look at once. */
  lookSoon?: () => void;
}

/** Returns the `Ticking` of a consumer. */
export const tickingOf = (share: Share): Ticking => share("ticking", () => ({}));

/** Does what a look has found necessary. Resolves with the ticks that it has stored. */
export async function serveTicks(
  ticker: Ticker,
  { ticking, mustDeclare }: ScheduleLook,
  isRunning: (route: string) => boolean,
): Promise<readonly StoredTick[]> {
  if (mustDeclare === true) await ticker.reclaim();
  const due = ticking?.split(" ").filter(isRunning) ?? [];
  return due.length === 0 ? [] : (await ticker.store(due)).ticks;
}
