import { countEvents } from "../../observe/count-events.ts";
import { createLog, type Log, type Logger } from "../../observe/log.ts";
import { metrics, type Metric } from "../../observe/metrics.ts";
import { Tally, type OnValue, type Series } from "../../observe/tally.ts";
import { anything, type OptionRules } from "../../util/options/option-rules.ts";
import { checkStore } from "../../store/check-store.ts";
import type { Store } from "../../store/store.ts";
import { within } from "../../util/within.ts";
import { measureStore } from "./measure-store.ts";
import { sampleLockWaits } from "./sample-lock-waits.ts";

export interface MeterOptions {
  /** Where the inbox keeps its tables. Without it, there are only the metrics that a process counts itself. */
  readonly store?: Store | undefined;
  /** Hears if the database cannot be read. Default: stderr. */
  readonly logger?: Logger | undefined;
}

export const meterRules: OptionRules<MeterOptions> = { store: anything, logger: anything };

/** All values of a metric. */
export interface Reading {
  readonly metric: Metric;
  readonly series: readonly Series[];
}

const storeEveryMs = 5_000;
const storeTimeoutMs = 3_000;

/** The numbers for every exporter: what happens in this process from now on, and what the database holds. */
export class Meter {
  readonly #tally: Tally;
  readonly #store: Store | undefined;
  readonly #log: Log;
  readonly #stop: () => void;
  readonly #stopSampling: (() => void) | undefined;
  #measuring: Promise<void> = Promise.resolve();
  #measuredAt: number | "now" = Number.NEGATIVE_INFINITY;

  constructor({ store, logger }: MeterOptions, onValue?: OnValue) {
    if (store !== undefined) checkStore(store);
    this.#store = store;
    this.#log = createLog(logger, store?.sealer.seals);
    this.#tally = new Tally(onValue);
    this.#stop = countEvents(this.#tally);
    this.#stopSampling = store && sampleLockWaits(store, this.#tally);
  }

  /** Never rejects. If the database does not answer in time, its latest values count, or none. */
  async read(): Promise<readonly Reading[]> {
    this.#measure();
    await within(this.#measuring, storeTimeoutMs);
    return metrics.map((metric) => ({ metric, series: this.#tally.read(metric) }));
  }

  stop(): void {
    this.#stop();
    this.#stopSampling?.();
  }

  /** At most once in five seconds, however many ask. */
  #measure(): void {
    const store = this.#store;
    if (store === undefined || this.#measuredAt === "now") return;
    if (performance.now() - this.#measuredAt < storeEveryMs) return;
    this.#measuredAt = "now";
    this.#measuring = measureStore(store, this.#tally)
      .catch((error: unknown) => this.#log.failed("metrics", "The database was not measured", error))
      .finally(() => (this.#measuredAt = performance.now()));
  }
}
