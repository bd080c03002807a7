// The public face of `transactional-inbox/prometheus`.
export {
  prometheus,
  prometheusName,
  type PrometheusMetrics,
  type PrometheusRegistry,
} from "./integrations/telemetry/prometheus.ts";
export type { MeterOptions } from "./integrations/telemetry/meter.ts";
