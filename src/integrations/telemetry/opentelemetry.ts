import {
  metrics as global,
  type BatchObservableCallback,
  type Histogram,
  type MeterProvider,
  type Observable,
} from "@opentelemetry/api";
import { metrics, type Metric } from "../../observe/metrics.ts";
import type { Series } from "../../observe/tally.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { version } from "../../store/version.ts";
import { Meter, meterRules, type MeterOptions } from "./meter.ts";

/**
 * The inbox's metrics for OpenTelemetry: `new NodeSDK({ instrumentations: [new InboxInstrumentation({ store })] })`. It has the shape
 * of an instrumentation, so it fits every version of the SDK.
 */
export class InboxInstrumentation {
  readonly instrumentationName = "transactional-inbox";
  readonly instrumentationVersion: string = version;
  readonly #options: MeterOptions;
  readonly #histograms = new Map<Metric, Histogram>();
  #provider: MeterProvider | undefined;
  #meter: Meter | undefined;
  #leave: () => void = () => undefined;

  constructor(options: MeterOptions = {}) {
    checkOptions("InboxInstrumentation: ", options, meterRules);
    this.#options = options;
  }

  getConfig(): { readonly enabled: boolean } {
    return { enabled: this.#meter !== undefined };
  }

  /** There is nothing to set. */
  setConfig(): void {}

  /** Does nothing: `traced` uses the global provider. */
  setTracerProvider(): void {}

  /** Moves the metrics to another provider. `NodeSDK` calls this when it has made its own. */
  setMeterProvider(provider: MeterProvider): void {
    this.#provider = provider;
    if (this.#meter !== undefined) this.#join(this.#meter);
  }

  /** Starts to count. The SDK calls this. */
  enable(): void {
    if (this.#meter !== undefined) return;
    this.#meter = new Meter(this.#options, (metric, values, value) =>
      this.#histograms.get(metric)?.record(value, attributesOf(metric, values)),
    );
    this.#join(this.#meter);
  }

  disable(): void {
    this.#leave();
    this.#meter?.stop();
    this.#meter = undefined;
  }

  #join(numbers: Meter): void {
    this.#leave();
    const provider = this.#provider ?? global.getMeterProvider();
    const meter = provider.getMeter(this.instrumentationName, this.instrumentationVersion);
    const observed = new Map<Metric, Observable>();
    for (const metric of metrics) {
      const { name, type, unit, description, buckets } = metric;
      const about = { unit, description };
      if (buckets !== undefined) {
        const advice = { explicitBucketBoundaries: [...buckets] };
        this.#histograms.set(metric, meter.createHistogram(name, { ...about, advice }));
      } else if (type === "counter") observed.set(metric, meter.createObservableCounter(name, about));
      else observed.set(metric, meter.createObservableGauge(name, about));
    }
    const observe: BatchObservableCallback = async (result) => {
      for (const { metric, series } of await numbers.read()) {
        const instrument = observed.get(metric);
        if (instrument === undefined) continue;
        for (const { values, value } of series)
          result.observe(instrument, value, attributesOf(metric, values));
      }
    };
    const instruments = [...observed.values()];
    meter.addBatchObservableCallback(observe, instruments);
    this.#leave = () => meter.removeBatchObservableCallback(observe, instruments);
  }
}

const attributesOf = ({ attributes }: Metric, values: Series["values"]): Record<string, string> =>
  Object.fromEntries(attributes.map((name, i) => [name, values[i]!]));
