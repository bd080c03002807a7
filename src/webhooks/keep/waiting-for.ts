import { codeOf, InboxError } from "../../errors.ts";
import { causeOf, isRefusal } from "../../inbox/failure/failure.ts";
import type { Processed } from "../../message/outcome.ts";
import { requestStateOf } from "../../inbox/stored-webhooks/request-state.ts";
import { errorToStore } from "../../message/error-text.ts";
import { isRejected, type Received } from "../../message/message.ts";
import type { Unapplied } from "../../store/queue/unapplied.ts";
import { brokenWaitMs } from "../../queue/wait-after.ts";
import type { Kept, Trouble } from "./keep-rule.ts";
import { columnsOf } from "../../store/queue/webhook-state.ts";
import { placeOf } from "../../observe/place-of.ts";

/** Says why a webhook has not been settled. */
export function troubleOf(one: Received, { error }: Processed): Trouble {
  if (isRejected(one)) return "unreadable";
  if (codeOf(error) === "consumer-paused") return "paused";
  if (isRefusal(error)) return "refused";
  const failure = requestStateOf(one)?.failedWith;
  return failure === undefined ? "hindered" : causeOf(failure);
}

/** Says how a webhook waits that was not applied. A worker tries it at once, unless its sender `isRepeated`, and so may come first. */
export function waitingFor(
  one: Received,
  processed: Processed,
  kept: Kept & { readonly isRepeated: boolean },
): Unapplied {
  const { error, attempts, retryAfterMs = 0 } = processed;
  const isCopy = kept.answer === "error";
  // Nothing has failed, so it is ready when the pause ends.
  if (troubleOf(one, processed) === "paused") return { isCopy, failure: undefined };
  const own =
    requestStateOf(one)?.failedWith?.code ?? (error instanceof InboxError ? error.code : "handler-failed");
  const cause = causeOf({ code: own, counts: attempts !== undefined });
  const state = kept.holdsKey ? "blocking" : "failing";
  const { code, deferrals } = columnsOf(state, { code: own, counts: cause === "own", deferrals: 0 });
  const delayMs = !kept.isRepeated ? 0 : cause === "broken" ? brokenWaitMs(Math.random) : retryAfterMs;
  return {
    isCopy,
    failure: { code, error: errorToStore(error), errorPlace: placeOf(error), deferrals, delayMs, attempts },
  };
}
