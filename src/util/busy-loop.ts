import { performance } from "node:perf_hooks";
import { setTimeout as sleep } from "node:timers/promises";

/** An event loop that has not been idle for this long may have left connections unaccepted. */
const busyMs = 200;
const longestRestMs = 1_000;

/**
 * Lets an event loop that is short of processor time catch up with its sockets. Node.js accepts one connection in each turn of the loop.
 * If handlers make each turn long, new connections queue in the kernel until their senders give up, and health checks with them.
 */
class BusyLoop {
  #checkedAt = -Infinity;
  #idleMs = -1;
  #resting: Promise<void> | undefined;

  /** Returns a promise if work that can wait should do so. It resolves once the loop has been idle, so that no connection was waiting. */
  rest(): Promise<void> | undefined {
    if (this.#resting !== undefined) return this.#resting;
    const sinceMs = performance.now() - this.#checkedAt;
    if (sinceMs < busyMs) return undefined;
    if (this.#hasBeenIdle()) return undefined;
    // Other code of the application may keep the loop busy, so the handlers rest for a third of the time at most.
    return (this.#resting = this.#untilIdle(Math.min(sinceMs / 2, longestRestMs)).finally(
      () => (this.#resting = undefined),
    ));
  }

  async #untilIdle(mostMs: number): Promise<void> {
    const endAt = performance.now() + mostMs;
    do await sleep(1);
    while (!this.#hasBeenIdle() && performance.now() < endAt);
  }

  /** Since the last call. */
  #hasBeenIdle(): boolean {
    const before = this.#idleMs;
    this.#idleMs = performance.eventLoopUtilization().idle;
    this.#checkedAt = performance.now();
    // Bun and Deno always report 0.
    return this.#idleMs !== before || this.#idleMs === 0;
  }
}

/** That of this thread. */
export const busyLoop: Pick<BusyLoop, "rest"> = new BusyLoop();
