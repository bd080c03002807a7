import type { Log } from "../../observe/log.ts";
import type { RefusalReason } from "../../message/refusal-reason.ts";
import type { StoreCore } from "../../store/connection.ts";
import { isOutage } from "../../store/outage.ts";
import { trafficOf, type RouteTraffic } from "../../store/queue/route-traffic.ts";
import { within } from "../../util/within.ts";
import type { OutcomeTally } from "../report/outcome-tally.ts";

interface RefusalParts {
  readonly store: StoreCore;
  readonly tally: OutcomeTally;
  readonly log: Log;
}

/** How long a request or a close waits for the counts to be written, in milliseconds. */
export const countsWaitMs = 1_000;
/** After so long without a refusal, a route that is not refusing cannot begin to. */
const watchMs = 120_000;

/** Does what refusals need of a process. A process without refusals asks and writes nothing for it. */
export class RefusalWatch {
  readonly #parts: RefusalParts;
  #refusedAt = -Infinity;
  #found: readonly RouteTraffic[] = [];
  #looking: Promise<void> | undefined;
  #timer: NodeJS.Timeout | undefined;
  #mayBeRefusing = false;
  #isClosed = false;

  constructor(parts: RefusalParts) {
    this.#parts = parts;
  }

  /** Why a route refuses all its requests, as of the last look. */
  reasonOf(name: string): RefusalReason | undefined {
    return this.#found.find(({ route }) => route === name)?.refusing;
  }

  /** `hasRun`: whether the timer of a run writes the counts. Without one, no further call may come that would write them. */
  refused(hasRun: boolean): void {
    this.#refusedAt = performance.now();
    if (hasRun) return;
    this.#mayBeRefusing = true;
    this.#writeLater();
  }

  /** The request that ends a finding must be written too. */
  passed(): void {
    if (this.#mayBeRefusing) this.#writeLater();
    this.#mayBeRefusing = false;
  }

  /** Never rejects. */
  async look(): Promise<void> {
    if (this.#found.length === 0 && performance.now() - this.#refusedAt > watchMs) return;
    await (this.#looking ??= this.#read().finally(() => (this.#looking = undefined)));
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.#isClosed = true;
    if (this.#timer !== undefined) await within(this.#write(), countsWaitMs);
  }

  #writeLater(): void {
    this.#timer ??= setTimeout(() => void this.#write(), this.#parts.tally.everyMs).unref();
  }

  async #write(): Promise<void> {
    const { tally } = this.#parts;
    clearTimeout(this.#timer);
    this.#timer = undefined;
    await tally.write();
    // The database is away, and no request may come when it is back.
    if (tally.hasRouteCounts && !this.#isClosed) this.#writeLater();
  }

  async #read(): Promise<void> {
    const { store, log } = this.#parts;
    try {
      const routes = await trafficOf(store, store.routes ?? []);
      this.#found = routes.filter(({ refusing }) => refusing !== undefined);
    } catch (error) {
      // Others report a database that is away.
      if (!isOutage(error)) log.failed("refusals", "Could not look for routes that refuse", error);
    }
  }
}
