import { setTimeout as sleep } from "node:timers/promises";
import { delayAfter } from "../util/back-off.ts";
import { ignore } from "../errors.ts";

const delays = { delayMs: 100, factor: 2, maxDelayMs: 10_000, jitter: 0.5 };

/**
 * Waits before a source asks its broker again: about 100 ms after the first failure in a row, then twice as long each time,
 * up to 10 seconds. Ends early when `signal` aborts.
 */
export async function pauseAfterFailure(failures: number, signal: AbortSignal): Promise<void> {
  await sleep(delayAfter(delays, failures, Math.random), undefined, { signal }).catch(ignore);
}
