// The public face of `transactional-inbox/opentelemetry`.
export { InboxInstrumentation } from "./integrations/telemetry/opentelemetry.ts";
export type { Destination } from "./relay/destination.ts";
export type { MeterOptions } from "./integrations/telemetry/meter.ts";
export { traced, tracedDestination, traceHeaders } from "./integrations/telemetry/traced.ts";
