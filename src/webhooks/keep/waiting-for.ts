import { codeOf, InboxError } from "../../errors.ts";
import { causeOf } from "../../inbox/failure/failure-policy.ts";
import type { Processed } from "../../inbox/outcome.ts";
import { notesOf } from "../../message/create-message.ts";
import { errorToStore } from "../../message/error-text.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Unapplied } from "../../message/unapplied.ts";
import { copyWaitMs } from "../../queue/wait-after.ts";
import type { Kept, Trouble } from "./keep-rule.ts";

/** The code with which the handler has failed for this delivery. */
const failedWith = (one: Received): string | undefined =>
  isRejected(one) ? undefined : notesOf(one)?.failedWith;

/** Says why a webhook has not been settled. */
export function troubleOf(one: Received, { error, attempts }: Processed): Trouble {
  if (isRejected(one)) return "unreadable";
  if (codeOf(error) === "consumer-paused") return "paused";
  const code = failedWith(one);
  return code === undefined ? "hindered" : causeOf({ code, counts: attempts !== undefined });
}

/** Says how a webhook waits that was not applied. */
export function waitingFor(one: Received, processed: Processed, kept: Kept): Unapplied {
  const { error, attempts, retryAfterMs } = processed;
  const [trouble, isCopy] = [troubleOf(one, processed), kept.as === "copy"];
  // Nothing has failed, so it is ready when the pause ends.
  if (trouble === "paused") return { isCopy, failure: undefined };
  const code = failedWith(one) ?? (error instanceof InboxError ? error.code : "handler-failed");
  const delayMs = copyWaitMs(causeOf({ code, counts: attempts !== undefined }), retryAfterMs);
  return { isCopy, failure: { code, error: errorToStore(error), delayMs, attempts } };
}
