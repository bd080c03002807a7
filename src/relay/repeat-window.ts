import { invalidOption } from "../errors.ts";
import type { RetryPolicy } from "../queue/retry.ts";
import type { RepeatWindow } from "../store/queue/take.ts";
import { showDuration } from "../util/duration.ts";
import { showValue } from "../util/show-value.ts";
import type { Destination } from "./destination.ts";

/** Some providers, such as Mollie, forget an idempotency key after an hour. */
const shortWindowMs = 50 * 60_000;
/** Many forget it after a day. */
const longWindowMs = 23 * 3_600_000;
/** The longest window, which is as good as no limit. */
export const endlessWindowMs: number = 3_650 * 86_400_000;

/** For how long a destination repeats an effect that may have arrived. */
export interface DestinationWindow extends RepeatWindow {
  /** Whether it is the default of 50 minutes. */
  readonly isAssumed: boolean;
}

export function repeatWindowOf(destination: Destination): DestinationWindow {
  const { idempotencyWindowMs: statedMs, maxElapsedMs } = destination.retry ?? {};
  if (statedMs !== undefined) return { ms: statedMs, formerMs: statedMs, isAssumed: false };
  const formerMs = maxElapsedMs === undefined ? longWindowMs : endlessWindowMs;
  const isAssumed = typeof destination.deliverBatch !== "function";
  return { ms: isAssumed ? shortWindowMs : formerMs, formerMs, isAssumed };
}

interface Repeating {
  readonly name: string;
  readonly repeatWindow: DestinationWindow;
  readonly retry: { readonly counted: RetryPolicy };
}

/**
 * Throws `invalid-option` if the first retry would come after the default window, so that every timeout would end in quarantine.
 * `everyMs`: how often a schedule runs the relay.
 */
export function refuseLateRepeats({ name, repeatWindow, retry }: Repeating, everyMs?: number): void {
  const { delayMs, maxDelayMs, maxAttempts, maxElapsedMs } = retry.counted;
  if (!repeatWindow.isAssumed || maxAttempts === 1 || maxElapsedMs <= shortWindowMs) return;
  const waitMs = Math.min(delayMs, maxDelayMs);
  const firstRetryMs = everyMs === undefined ? waitMs : Math.max(1, Math.ceil(waitMs / everyMs)) * everyMs;
  if (firstRetryMs < shortWindowMs) return;
  const cause =
    everyMs === undefined ? "its retry.delayMs" : `a schedule that calls every ${showDuration(everyMs)}`;
  throw invalidOption(
    `The destination ${showValue(name)} repeats an effect that may have arrived for only 50 minutes, because some providers forget an ` +
      `idempotency key after an hour. With ${cause}, the first retry can take ${showDuration(firstRetryMs)}. Look up how long your ` +
      "provider keeps a key, and give the destination a little less. For a day, add: retry: { idempotencyWindowMs: 23 * 3_600_000 }. " +
      "With 0, such an effect goes to quarantine without a repeat.",
  );
}
