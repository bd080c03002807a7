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
