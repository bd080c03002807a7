import { beginInTurn } from "../../store/begin-in-turn.ts";
import type { Store } from "../../store/store.ts";
import { Permits } from "../../util/permits.ts";
import { within } from "../../util/within.ts";

const handOverMs = 10_000;
/** The default of `pg` and postgres.js. */
const usualConnections = 10;

const permitsOfPools = new WeakMap<object, Permits>();

/**
 * The same store, for a worker of `home` whose handler waits until a schema has taken its messages. That handler holds a connection, and the
 * schema needs another one. So the hand-overs of all runs together get at most half of the pool.
 */
export function forHandOvers(home: Store): Store {
  const { pool = home.driver, maxConnections = usualConnections } = home.driver;
  const most = Math.max(1, Math.floor(maxConnections / 2));
  const permits = permitsOfPools.getOrInsertComputed(pool, () => new Permits(most, 2 * handOverMs));
  return beginInTurn(home, () => permits.take());
}

/** Whether a schema has taken messages by now. One that hangs must not keep the connection of the hand-over. */
export const soon = async (taken: Promise<boolean>): Promise<boolean> =>
  (await within(taken, handOverMs, { ref: false })) && taken;
