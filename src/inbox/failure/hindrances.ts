import { InboxError } from "../../errors.ts";
import { firstDelay } from "../../queue/retry.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import type { Item } from "../item.ts";
import type { InboxSettings } from "../options.ts";
import type { TryLater } from "../../message/outcome.ts";
import { asError } from "./classify-error.ts";

/**
 * Why a message cannot run now, through no fault of its own. `claim-held`: another transaction has claimed it. `key-held`: it has waited too
 * long for another handler of its key. `conflicts`: it has met the locks of others too often. `running-elsewhere`: another process was running
 * it. `failed`: anything else, such as an outage or a stop.
 */
export type Hindrance = "claim-held" | "key-held" | "conflicts" | "running-elsewhere" | "failed";

/** Another process was running the message, and only the end of its lease will tell whether it has died. */
export class RunningElsewhereError extends InboxError {
  constructor() {
    super("busy", "Another process is running this message, or has just died with it.");
  }
}

/** How often a message that waits for another process looks again. */
export const leaseCheckMs = 1_000;

/** Returns the answer for a message that is given back. */
export function answerFor(
  { retry, transaction }: InboxSettings,
  { conflicts }: Item,
  { hindrance, error: cause }: { readonly hindrance: Hindrance; readonly error?: unknown },
): TryLater {
  const soonMs = Math.round(transaction.claimLockTimeoutMs * (1 + Math.random()));
  switch (hindrance) {
    case "failed":
      return { outcome: "failed", settle: "retry", retryAfterMs: firstDelay(retry), error: asError(cause) };
    case "running-elsewhere":
      return busy(new RunningElsewhereError(), leaseCheckMs);
    case "key-held":
      return busy(cause instanceof KeyHeld ? cause : new KeyHeld(), soonMs);
    case "claim-held":
      return busy(
        new InboxError("busy", "Another transaction holds the claim of this message.", { cause }),
        soonMs,
      );
    case "conflicts": {
      const text = `Other transactions were in the way ${conflicts} times.`;
      return busy(new InboxError("transaction-conflict", text, { cause }), soonMs);
    }
  }
}

const busy = (error: Error, retryAfterMs: number): TryLater => ({
  outcome: "busy",
  settle: "retry",
  retryAfterMs,
  error,
});
