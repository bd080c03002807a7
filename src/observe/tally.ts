import type { Metric } from "./metrics.ts";

/** The value of a metric for one set of attributes. */
export interface Series {
  /** In the order of the metric's attributes. */
  readonly values: readonly string[];
  /** The count of a counter, the latest value of a gauge, or the sum of a histogram. */
  readonly value: number;
  /** For a histogram: how many values fell into each bucket, and last, how many were larger. */
  readonly buckets: readonly number[];
}

export type OnValue = (metric: Metric, values: Series["values"], value: number) => void;

type Counted = { -readonly [Name in keyof Series]: Series[Name] } & { readonly buckets: number[] };

const maxValues = 100;
const other = "other";

/**
 * Adds up what happens, for each metric and its attributes. An attribute keeps its first 100 values. Later ones count
 * as `other`, so that senders cannot fill the memory with names.
 */
export class Tally {
  readonly #series = new Map<Metric, Map<string, Counted>>();
  readonly #known = new Map<string, Set<string>>();
  readonly #onValue: OnValue | undefined;

  /** `onValue` gets each value of a histogram, for exporters that keep histograms themselves. */
  constructor(onValue?: OnValue) {
    this.#onValue = onValue;
  }

  /** Adds to a counter, sets a gauge, or puts a value into a histogram. */
  record(metric: Metric, values: readonly string[], value: number): void {
    const series = this.#seriesOf(metric, values);
    if (series === undefined) return;
    if (metric.type === "gauge") series.value = value;
    else series.value += value;
    if (metric.buckets === undefined) return;
    const at = metric.buckets.findIndex((bound) => value <= bound);
    series.buckets[at < 0 ? metric.buckets.length : at]!++;
    this.#onValue?.(metric, series.values, value);
  }

  /** Forgets the values of a gauge. */
  clear(metric: Metric): void {
    this.#series.delete(metric);
  }

  read(metric: Metric): readonly Series[] {
    return [...(this.#series.get(metric)?.values() ?? [])];
  }

  #seriesOf(metric: Metric, given: readonly string[]): Counted | undefined {
    const all = this.#series.getOrInsertComputed(metric, () => new Map());
    const known = all.get(given.join("\0"));
    if (known !== undefined) return known;
    const values = given.map((value, i) => this.#bounded(metric.attributes[i]!, value));
    // The gauges of many names do not add up to one.
    if (metric.type === "gauge" && values.some((value, i) => value !== given[i])) return undefined;
    const buckets = Array<number>((metric.buckets?.length ?? -1) + 1).fill(0);
    return all.getOrInsert(values.join("\0"), { values, value: 0, buckets });
  }

  #bounded(attribute: string, value: string): string {
    const known = this.#known.getOrInsertComputed(attribute, () => new Set());
    if (known.has(value)) return value;
    if (known.size >= maxValues) return other;
    known.add(value);
    return value;
  }
}
