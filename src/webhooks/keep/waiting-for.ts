import { codeOf, InboxError } from "../../errors.ts";
import { copyDelayMs } from "../../inbox/failure/webhook-rules.ts";
import { sparedDelayMs } from "../../inbox/breaker/spare.ts";
import type { Processed } from "../../inbox/outcome.ts";
import { notesOf } from "../../message/create-message.ts";
import { errorToStore } from "../../message/error-text.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Unapplied } from "../../message/unapplied.ts";

/** The code with which the handler has failed for this delivery. */
const failedWith = (one: Received): string | undefined =>
  isRejected(one) ? undefined : notesOf(one)?.failedWith;

const isPaused = ({ error }: Processed): boolean => codeOf(error) === "consumer-paused";

/** Whether a repeat would fail too, until someone acts. A sender that keeps getting errors switches the endpoint off. */
export const isLasting = (one: Received, processed: Processed): boolean =>
  isPaused(processed) || failedWith(one) === "consumer-failing";

/** Says how a webhook waits that was not applied. `isCopy`: its sender gets the failure. */
export function waitingFor(one: Received, processed: Processed, isCopy: boolean): Unapplied {
  const { error, attempts, retryAfterMs = 0 } = processed;
  const code = failedWith(one) ?? (error instanceof InboxError ? error.code : "handler-failed");
  // Nothing has failed, so it is ready when the pause ends.
  if (isPaused(processed)) return { isCopy, failure: undefined };
  const askedMs = code === "handler-deferred" ? retryAfterMs : 0;
  const delayMs = code === "consumer-failing" ? sparedDelayMs() : Math.max(copyDelayMs, askedMs);
  return { isCopy, failure: { code, error: errorToStore(error), delayMs, attempts } };
}
