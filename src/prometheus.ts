// The public face of `transactional-inbox/prometheus`.
export {
  prometheus,
  prometheusName,
  type PrometheusMetrics,
  type PrometheusRegistry,
} from "./telemetry/prometheus.ts";
export type { MeterOptions } from "./telemetry/meter.ts";
