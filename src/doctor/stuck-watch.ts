import type { Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { isOutage } from "../store/outage.ts";
import { findStuck, stuckAfterMs, type Stuck } from "../store/stuck/stuck.ts";

/** How often a running process looks, in milliseconds. */
export const stuckLookMs = 15_000;

/** Knows what is stuck in the queues of this process, so that a health check does not wait for the database. */
export class StuckWatch {
  readonly #store: StoreCore;
  readonly #queues: readonly string[];
  readonly #log: Log;
  #found: readonly Stuck[] = [];
  #looking: Promise<void> | undefined;

  constructor(store: StoreCore, queues: readonly string[], log: Log) {
    this.#store = store;
    this.#queues = queues;
    this.#log = log;
  }

  /** The answer of the last look that succeeded. */
  get found(): readonly Stuck[] {
    return this.#found;
  }

  /** Never rejects. */
  look(): Promise<void> {
    return (this.#looking ??= this.#read().finally(() => (this.#looking = undefined)));
  }

  async #read(): Promise<void> {
    try {
      const found = await findStuck(this.#store, stuckAfterMs, this.#queues);
      // A health endpoint may be open to anyone, so it names no customers.
      this.#found = found.map(({ recipients: _recipients, ...stuck }) => stuck);
    } catch (error) {
      // Others report a database that is away.
      if (!isOutage(error)) this.#log.failed("stuck", "Could not look for what is stuck", error);
    }
  }
}
