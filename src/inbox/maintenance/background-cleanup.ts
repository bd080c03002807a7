import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isStoreAway } from "../../store/outage.ts";
import { within } from "../../util/within.ts";
import { watchDuplicates } from "../report/watch-ids.ts";
import { createCleanup, type Cleanup, type CleanupHealth } from "./cleanup.ts";
import type { Pace } from "./effort.ts";

export interface BackgroundCleanupParts {
  readonly store: StoreCore;
  readonly pace: Pace;
  readonly log: Log;
}

/** Deletes old ids beside the work of a consumer, one run at a time. */
export class BackgroundCleanup {
  readonly #parts: BackgroundCleanupParts;
  readonly #cleanup: Cleanup;
  #stopping = new AbortController();
  #cleaning: Promise<void> | undefined;

  constructor(parts: BackgroundCleanupParts) {
    const { store, log, pace } = parts;
    this.#parts = parts;
    this.#cleanup = createCleanup({ store, log, background: true }, pace);
  }

  /** Begins a run, unless one is under way. */
  start(): void {
    // Lambda stops the process between two requests, and with it a transaction.
    if (process.env["AWS_LAMBDA_FUNCTION_NAME"] !== undefined) return;
    this.#cleaning ??= this.#clean().finally(() => (this.#cleaning = undefined));
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#stopping = new AbortController();
    // Only if the database hangs does a part take longer.
    if (this.#cleaning !== undefined) await within(this.#cleaning, 1_000);
  }

  health(): CleanupHealth {
    return this.#cleanup.health();
  }

  async #clean(): Promise<void> {
    const { store, pace, log } = this.#parts;
    const failedBefore = this.health().status === "failed";
    try {
      const signal = this.#stopping.signal;
      const [messages] = await this.#cleanup.once({ signal, notWithinMs: pace.everyMs });
      // One process does this every ten minutes.
      if (messages?.ended === "done") await watchDuplicates(store, log);
    } catch (error) {
      if (!failedBefore && !isStoreAway(error))
        log.error(
          `Old ids could not be deleted. This is tried again every ten minutes: ${log.textOf(error)}`,
        );
    }
  }
}
