// While a virtual machine is suspended, its monotonic clock stands still, and its intervals do not become due.
import { timing } from "../protocol.ts";

const realNow = performance.now.bind(performance);
const realSetInterval = setInterval;
let stoppedMs = 0;
let quietUntil = 0;

performance.now = () => realNow() - stoppedMs;
globalThis.setInterval = ((tick: () => void, ms: number) =>
  realSetInterval(() => realNow() < quietUntil || tick(), ms)) as typeof setInterval;

/** Hides the time that `freeze` takes from `performance.now`. Intervals miss the ticks that became due in that time. */
export function withClocksStopped(freeze: () => void): void {
  const from = realNow();
  freeze();
  stoppedMs += realNow() - from;
  quietUntil = realNow() + timing.workerLeaseMs / 4;
}
