import { anObjectWith, anyOf, aWholeNumber, type OptionRules } from "../util/options/option-rules.ts";
import { retryRules } from "../queue/retry.ts";
import type { DeliveryOptions } from "./destination.ts";
import { aRateLimit } from "./rate-limit.ts";

const { maxOutageMs: _, ...ofRetry } = retryRules;

/** The rules of the options that every destination has. */
export const destinationRules: OptionRules<DeliveryOptions> = {
  concurrency: aWholeNumber(1, 1_000),
  maxBatch: aWholeNumber(1, 10_000),
  timeoutMs: aWholeNumber(1, 86_400_000),
  retry: anObjectWith(ofRetry),
  afterRefusal: anyOf("wait", "go-on"),
  rateLimit: aRateLimit,
};

/** Lifts the limit of 23 hours for effects that may have arrived. It protects a provider's idempotency keys, and a broker or an inbox has none. */
export const repeatableAnyTime = <Options extends DeliveryOptions>(options: Options): Options => ({
  ...options,
  retry: { ...options.retry, maxElapsedMs: options.retry?.maxElapsedMs ?? 3_650 * 86_400_000 },
});
