// The public face of `transactional-inbox/opentelemetry`.
export { InboxInstrumentation } from "./telemetry/opentelemetry.ts";
export type { Destination } from "./relay/destination.ts";
export type { MeterOptions } from "./telemetry/meter.ts";
export { traced, tracedDestination, traceHeaders } from "./telemetry/traced.ts";
