import { delayAfter } from "../util/back-off.ts";

/** What a destination may get now: everything, one effect to try it with, or nothing for some time. */
export type Allowance =
  { readonly kind: "all" } | { readonly kind: "one" } | { readonly kind: "none"; readonly forMs: number };

export const firstPauseMs = 1_000;

/**
 * Pauses a destination that fails, so that thousands of effects do not call it in vain and fail because of it. After the pause
 * one effect tries. Its answer ends the pause or begins a longer one. Times come from `performance.now()`.
 */
export class Breaker {
  readonly #pauseAfter: number;
  readonly #longestPauseMs: number;
  readonly #failing = new Set<string>();
  #until: number | undefined;
  #pauses = 0;
  #isTrying = false;

  /** `pauseAfter`: how many different effects in a row must fail. */
  constructor(pauseAfter: number, longestPauseMs: number) {
    this.#pauseAfter = pauseAfter;
    this.#longestPauseMs = longestPauseMs;
  }

  allowance(now: number): Allowance {
    if (this.#until === undefined) return { kind: "all" };
    if (now < this.#until) return { kind: "none", forMs: this.#until - now };
    return this.#isTrying ? { kind: "none", forMs: firstPauseMs } : { kind: "one" };
  }

  /** An effect is on its way. */
  trying(): void {
    this.#isTrying = true;
  }

  /** An effect was not sent after all. */
  notTried(): void {
    this.#isTrying = false;
  }

  /** The destination answered. Returns true if it was paused until now. */
  answered(): boolean {
    const wasPaused = this.#until !== undefined;
    this.#failing.clear();
    this.#until = undefined;
    this.#pauses = 0;
    this.#isTrying = false;
    return wasPaused;
  }

  /** A call failed. `pauseMs`: the destination asked for a pause. Returns the length of the pause that begins now, if one does. */
  failed(digest: string, now: number, pauseMs?: number): number | undefined {
    this.#failing.add(digest);
    const triedInVain = this.#until !== undefined && this.#isTrying;
    this.#isTrying = false;
    if (pauseMs !== undefined) {
      const end = now + pauseMs;
      if (this.#until !== undefined && this.#until >= end) return undefined;
      this.#until = end;
      return pauseMs;
    }
    // Calls that were running when the pause began say nothing new.
    if (!triedInVain && (this.#until !== undefined || this.healthy())) return undefined;
    // From three quarters to five quarters of the doubled pause.
    const delays = { delayMs: firstPauseMs, factor: 2, maxDelayMs: this.#longestPauseMs, jitter: 0.4 };
    const pause = 1.25 * delayAfter(delays, ++this.#pauses, Math.random);
    this.#until = now + pause;
    return pause;
  }

  /** Whether the destination answered lately. If it did, a failure may be the fault of the effect. */
  healthy(): boolean {
    return this.#until === undefined && this.#failing.size < this.#pauseAfter;
  }
}
