import { longestTimerMs } from "./back-off.ts";

/** Lets a loop wait until there is something to do. A wake-up that comes while it does not wait is remembered. */
export class Wake {
  #woken = false;
  #end: ((woken: boolean) => void) | undefined;

  get isWaiting(): boolean {
    return this.#end !== undefined;
  }

  /** Resolves with true when woken, and with false after `forMs` milliseconds. One caller may wait at a time. */
  wait(forMs?: number): Promise<boolean> {
    if (this.#woken) {
      this.#woken = false;
      return Promise.resolve(true);
    }
    return new Promise((resolve) => {
      const timeout = (): void => this.#end?.(false);
      const timer = forMs === undefined ? undefined : setTimeout(timeout, Math.min(forMs, longestTimerMs));
      this.#end = (woken) => {
        this.#end = undefined;
        clearTimeout(timer);
        resolve(woken);
      };
    });
  }

  wake(): void {
    if (this.#end === undefined) this.#woken = true;
    else this.#end(true);
  }
}
