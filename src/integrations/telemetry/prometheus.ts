import { metrics, storeMetrics, type Metric } from "../../observe/metrics.ts";
import type { Series } from "../../observe/tally.ts";
import { Meter, meterRules, type MeterOptions, type Reading } from "./meter.ts";
import { checkOptions } from "../../util/options/option-rules.ts";

/** What the inbox needs of a `Registry` of `prom-client`. */
export interface PrometheusRegistry {
  registerMetric(metric: never): void;
  removeSingleMetric(name: string): void;
}

/** The inbox's metrics for Prometheus. */
export interface PrometheusMetrics {
  /** Adds the metrics to a registry of `prom-client`, which then shows them beside yours. */
  register(registry: PrometheusRegistry): void;
  /** The metrics as Prometheus reads them, if you have no `prom-client`. Send them with the content type `text/plain`. */
  page(): Promise<string>;
  /** Stops counting, and takes the metrics out of their registries. */
  stop(): void;
}

/** One line of the page, and one value of a registry's metric. */
interface Sample {
  readonly metricName?: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Starts to count what happens in this process. Throws `invalid-option`. */
export function prometheus(options: MeterOptions = {}): PrometheusMetrics {
  checkOptions("prometheus: ", options, meterRules);
  const meter = new Meter(options);
  const stops = [() => meter.stop()];
  return {
    register(registry) {
      for (const metric of metrics) {
        const name = prometheusName(metric);
        registry.registerMetric(registered(meter, metric) as never);
        stops.push(() => registry.removeSingleMetric(name));
      }
    },
    page: async () => (await meter.read()).map(familyOf).join(""),
    stop: () => stops.splice(0).forEach((stop) => stop()),
  };
}

/** What a registry asks of a metric. */
const registered = (meter: Meter, metric: Metric) => ({
  name: prometheusName(metric),
  async get() {
    const readings = await meter.read();
    const { series = [] } = readings.find((reading) => reading.metric === metric) ?? {};
    return {
      // The registry changes the name for OpenMetrics.
      name: this.name,
      help: metric.description,
      type: metric.type,
      // In a cluster, each worker counts its own events, and all read the same database.
      aggregator: Object.values<Metric>(storeMetrics).includes(metric) ? "max" : "sum",
      values: series.flatMap((one) => samplesOf(metric, one)),
    };
  },
  reset: () => undefined,
});

const units: Readonly<Record<string, string>> = { s: "_seconds", By: "_bytes" };

/** The name that a metric has in Prometheus, also when it comes there from OpenTelemetry. */
export const prometheusName = ({ name, unit, type }: Metric): string =>
  `${underscored(name)}${units[unit] ?? ""}${type === "counter" ? "_total" : ""}`;

const underscored = (name: string): string => name.replaceAll(".", "_");

function familyOf({ metric, series }: Reading): string {
  const name = prometheusName(metric);
  const lines = series.flatMap((one) => samplesOf(metric, one)).map((sample) => lineOf(name, sample));
  return [`# HELP ${name} ${metric.description}`, `# TYPE ${name} ${metric.type}`, ...lines, ""].join("\n");
}

function lineOf(name: string, { metricName = name, labels, value }: Sample): string {
  const list = Object.entries(labels).map(([label, text]) => `${label}="${escaped(text)}"`);
  return `${metricName}{${list.join(",")}} ${value}`;
}

const escaped = (text: string): string =>
  text.replace(/[\\"\n]/g, (character) => (character === "\n" ? "\\n" : `\\${character}`));

function samplesOf(metric: Metric, { values, value, buckets }: Series): readonly Sample[] {
  const labels = Object.fromEntries(metric.attributes.map((name, i) => [underscored(name), values[i]!]));
  if (metric.buckets === undefined) return [{ labels, value }];
  const name = prometheusName(metric);
  let count = 0;
  const bounds = [...metric.buckets.map(String), "+Inf"];
  const samples = bounds.map((le, i): Sample => {
    count += buckets[i]!;
    return { metricName: `${name}_bucket`, labels: { ...labels, le }, value: count };
  });
  return [
    ...samples,
    { metricName: `${name}_sum`, labels, value },
    { metricName: `${name}_count`, labels, value: count },
  ];
}
