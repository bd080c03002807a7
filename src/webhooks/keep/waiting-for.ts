import { codeOf, InboxError } from "../../errors.ts";
import { causeOf, isRefusal } from "../../inbox/failure/failure.ts";
import type { Processed } from "../../message/outcome.ts";
import { requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import { errorToStore } from "../../message/error-text.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Unapplied } from "../../store/queue/unapplied.ts";
import { copyWaitMs } from "../../queue/wait-after.ts";
import type { Kept, Trouble } from "./keep-rule.ts";
import { columnsOf } from "../../store/queue/webhook-state.ts";
import { placeOf } from "../../observe/place-of.ts";

/** The code with which the handler has failed for this delivery. */
const failedWith = (one: Received): string | undefined => requestStateOf(one)?.failedWith;

/** Says why a webhook has not been settled. */
export function troubleOf(one: Received, { error, attempts }: Processed): Trouble {
  if (isRejected(one)) return "unreadable";
  if (codeOf(error) === "consumer-paused") return "paused";
  if (isRefusal(error)) return "refused";
  const code = failedWith(one);
  return code === undefined ? "hindered" : causeOf({ code, counts: attempts !== undefined });
}

/** Says how a webhook waits that was not applied. Unless the route `keepsCopy`, a worker tries it at once. */
export function waitingFor(
  one: Received,
  processed: Processed,
  kept: Kept & { readonly keepsCopy: boolean },
): Unapplied {
  const { error, attempts, retryAfterMs } = processed;
  const isCopy = kept.as === "copy";
  // Nothing has failed, so it is ready when the pause ends.
  if (troubleOf(one, processed) === "paused") return { isCopy, failure: undefined };
  const own = failedWith(one) ?? (error instanceof InboxError ? error.code : "handler-failed");
  const cause = causeOf({ code: own, counts: attempts !== undefined });
  // A copy blocks no new request, whatever its state.
  const state = kept.holdsKey || (isCopy && cause === "broken") ? "blocking" : "failing";
  const { code, deferrals } = columnsOf(state, { code: own, counts: cause === "own", deferrals: 0 });
  const wait = kept.keepsCopy
    ? { delayMs: copyWaitMs(cause, retryAfterMs), attempts }
    : { delayMs: 0, attempts: undefined };
  return {
    isCopy,
    failure: { code, error: errorToStore(error), errorPlace: placeOf(error), deferrals, ...wait },
  };
}
