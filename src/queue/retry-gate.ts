import type { StoreCore } from "../store/connection.ts";
import { putBackRetries, recallRetries } from "../store/queue/limited-retries.ts";
import { tenantKeyOf, type TakenMessage } from "../store/queue/take.ts";
import { probeEveryMs, putBackMs, RetryLimit } from "./retry-limit.ts";

export interface RetryGateParts {
  readonly store: StoreCore;
  /** How many handlers or calls may run at a time. */
  readonly lanes: number;
  /** Whether a retry must run, whatever the limit says. */
  readonly isExempt: (taken: TakenMessage) => boolean;
  /** The longest wait of a retry after a failure. If this process ends, one that it has put back must not wait for longer. */
  readonly longestWaitMs: (taken: TakenMessage) => number;
}

const shortestWaitMs = 1_000;

/** Carries out a `RetryLimit` in the queue of a consumer or a destination. */
export class RetryGate {
  /** Tell it how each item has ended. */
  readonly limit: RetryLimit;
  readonly #parts: RetryGateParts;

  constructor(parts: RetryGateParts) {
    this.#parts = parts;
    this.limit = new RetryLimit(parts.lanes);
  }

  /** When to call `recall` again at the latest, in milliseconds. `undefined`: no retry waits for it. */
  get againInMs(): number | undefined {
    return this.limit.holdsBack() ? probeEveryMs : undefined;
  }

  /** Makes the retries due for which there is room. Call it before each take. */
  async recall(): Promise<void> {
    for (const { positions, code } of this.limit.recall())
      await recallRetries(this.#parts.store, positions, code);
  }

  /** Puts back the retries of a take that have no room. Resolves with those, and with the later items of their keys. */
  async turnAway(taken: readonly TakenMessage[]): Promise<ReadonlySet<TakenMessage>> {
    const turnedAway = new Set<TakenMessage>();
    const keys = new Set<string | undefined>();
    const refused: TakenMessage[] = [];
    for (const one of taken) {
      const isRefused = !this.#admits(one);
      if (!isRefused && keys.size === 0) continue;
      const key = tenantKeyOf(one);
      if (isRefused) refused.push(one);
      if (isRefused || keys.has(key)) turnedAway.add(one);
      if (isRefused && key !== undefined) keys.add(key);
    }
    for (const [longestMs, alike] of Map.groupBy(refused, this.#parts.longestWaitMs)) {
      const positions = alike.map(({ position }) => position);
      const waitMs = Math.min(putBackMs, Math.max(shortestWaitMs, longestMs));
      // Those of different takes do not return together.
      await putBackRetries(this.#parts.store, positions, waitMs * (1 - Math.random() / 2));
    }
    return turnedAway;
  }

  #admits(taken: TakenMessage): boolean {
    // The crash guard must see a suspect.
    if (taken.lastCode === undefined || taken.suspect || this.#parts.isExempt(taken)) return true;
    return this.limit.admits(taken);
  }
}
