import { anObjectWith, anyOf, aWholeNumber, type OptionRules } from "../util/options/option-rules.ts";
import { retryRules } from "../queue/retry.ts";
import type { DeliveryOptions } from "./destination.ts";
import { sendsKeyAs } from "../message/key-forms.ts";
import { aRateLimit } from "./rate-limit.ts";
import { endlessWindowMs } from "./repeat-window.ts";

const { maxOutageMs: _, ...ofRetry } = retryRules;

/** The rules of the options that every destination has. */
export const destinationRules: OptionRules<DeliveryOptions> = {
  concurrency: aWholeNumber(1, 1_000),
  maxBatch: aWholeNumber(1, 10_000),
  timeoutMs: aWholeNumber(1, 86_400_000),
  retry: anObjectWith({ ...ofRetry, idempotencyWindowMs: aWholeNumber(0, endlessWindowMs) }),
  afterRefusal: anyOf("wait", "go-on"),
  rateLimit: aRateLimit,
};

/** Lifts the default of `retry.idempotencyWindowMs`. It protects a provider's idempotency keys, and a broker, an inbox or a customer's webhook has none. */
export const repeatableAnyTime = <Options extends DeliveryOptions>(options: Options): Options => ({
  ...options,
  ...sendsKeyAs(() => "none"),
  retry: { ...options.retry, idempotencyWindowMs: options.retry?.idempotencyWindowMs ?? endlessWindowMs },
});
