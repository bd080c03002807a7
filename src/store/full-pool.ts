import type { StoreCore } from "./connection.ts";
import { hasWaitedInVain } from "./drivers/pool-busy.ts";
import { askActivity } from "./drivers/server-activity.ts";

const answerMs = 2_000;

/**
 * Whether an error means only that the pool is full: the wait for a connection has run out, and the database answers beside the pool.
 * Returns `false` at once if it cannot ask.
 */
export function isPoolFull({ driver }: StoreCore, error: unknown): Promise<boolean> | false {
  if (driver.beside === undefined || !hasWaitedInVain(error)) return false;
  return askActivity(driver, answerMs).then(({ answer }) => answer === "given");
}
