/** Trace headers, the least important first. They may also be extensions of a CloudEvent. */
export const traceHeaders: readonly RegExp[] = [
  "baggage|uberctx-.+|ot-baggage-.+",
  "tracestate",
  "b3|x-b3-.+|uber-trace-id|ot-tracer-.+|x-amzn-trace-id|x-cloud-trace-context|x-datadog-.+|sentry-trace",
  "traceparent",
].map((names) => new RegExp(`^(?:ce[-_]|cloudEvents[:_])?(?:${names})$`, "i"));
