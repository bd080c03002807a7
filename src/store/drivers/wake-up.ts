import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../errors.ts";
import type { Driver, DriverConnection } from "./driver.ts";
import { storeUnavailable } from "./pending.ts";
import { hasWaitedInVain } from "./pool-busy.ts";

const pauseMs = 250;

/** A database that wakes up keeps a new connection waiting, or answers that it is starting up. */
const mayBeWakingUp = (error: unknown): boolean => hasWaitedInVain(error) || hasCode(error, "57P03");

/**
 * Takes the first connection of a start, a migration or a command. A suspended serverless database can need half a minute to wake up, so
 * this tries again if the pool's own timeout is shorter. Any other error, such as a wrong password, rejects at once.
 */
export async function connectWhenAwake(driver: Driver, timeoutMs = 60_000): Promise<DriverConnection> {
  const deadline = performance.now() + timeoutMs;
  for (let leftMs = timeoutMs; ; leftMs = Math.ceil(deadline - performance.now())) {
    try {
      return await driver.connect(leftMs);
    } catch (error) {
      const isLate = performance.now() + pauseMs >= deadline;
      if (!mayBeWakingUp(error) || (isLate && leftMs === timeoutMs)) throw error;
      if (isLate) throw storeUnavailable(`the server was not ready within ${timeoutMs} ms.`, error);
    }
    await sleep(pauseMs);
  }
}
