import { InboxError, PermanentError } from "../../errors.ts";
import { listened, publish } from "../../observe/events.ts";
import { reasonOf } from "../../observe/reason.ts";
import { judgeTimeout } from "../breaker/judge-timeout.ts";
import { freeIdOf } from "../claim/claiming.ts";
import { claimByIdOrCopy } from "../stored-webhooks/claim-copies.ts";
import { settleKnown } from "../claim/settle-known.ts";
import { asError, isStoreAway, type ErrorKind } from "./classify-error.ts";
import { isQuarantine, isRetryIn } from "../handler.ts";
import type { Batch, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { countFailure } from "./count-failure.ts";
import type { Failure } from "./failure-policy.ts";
import { failUncounted } from "./not-at-fault.ts";
import { quarantineItem } from "./quarantine-item.ts";

/**
 * What ended an attempt: an error, or the handler's `retryIn` or `quarantine`. `kind` says whether trying
 * again can help.
 */
export interface Thrown {
  readonly thrown: unknown;
  readonly kind: ErrorKind;
}

/**
 * Decides what happens to a message that failed alone in its transaction, which is rolled back by now.
 * Returns the message if it must run again at once. A crash before this commits leaves the message
 * unacknowledged and the attempt uncounted.
 */
export async function failedAlone(
  context: LaneContext,
  item: Item,
  thrown: Thrown,
): Promise<readonly Batch[]> {
  if (listened("failed") && !isRetryIn(thrown.thrown)) publishFailure(context, item, thrown);
  await context.witness?.close();
  const { kind } = context.settings.protect;
  const unclaimed = item.pending === undefined && (kind === "versions" || kind === "idempotent");
  if (unclaimed && (await settledById(context, item))) return [];
  return (await runsAgain(context, item, thrown)) ? [[item]] : [];
}

/**
 * Settles a message that was not claimed by its id, if another one with this id waits or is in quarantine. An id that only says that
 * the message was applied does not count: it failed now.
 */
async function settledById(context: LaneContext, item: Item): Promise<boolean> {
  try {
    await freeIdOf(context, item);
  } catch (error) {
    if (isStoreAway(error) && (await context.waitForStore(error))) return settledById(context, item);
    failUncounted(context, [item], error);
    return true;
  }
  return (await settleKnown(context, [item], claimByIdOrCopy)).length === 0;
}

function publishFailure(
  { name: { consumer }, settings: { route } }: LaneContext,
  { message }: Item,
  { thrown }: Thrown,
): void {
  const error = isQuarantine(thrown) ? new PermanentError(thrown.reason) : thrown;
  publish("failed", {
    consumer,
    message,
    reason: reasonOf(error),
    error,
    route: route.name,
  });
}

async function runsAgain(context: LaneContext, item: Item, { thrown, kind }: Thrown): Promise<boolean> {
  if (item.pending?.run?.excuses("failure") === true && (isQuarantine(thrown) || kind === "permanent")) {
    const error = isQuarantine(thrown) ? new Error(thrown.reason) : thrown;
    return runsAgain(context, item, { thrown: error, kind: "environment" });
  }
  if (isQuarantine(thrown)) {
    const attempts = (item.pending?.attempts ?? 0) + 1;
    await quarantineItem(context, item, {
      code: "handler-rejected",
      error: new Error(thrown.reason),
      attempts,
    });
    return false;
  }
  let failure = failureOf(thrown, kind);
  if (!failure.counts && context.signal?.aborted === true) {
    failUncounted(context, [item], failure.error);
    return false;
  }
  try {
    if (kind === "timeout" || kind === "rate-limit")
      failure = await judgeTimeout(context, item, { failure, kind });
    const isOver = failure.isOutOfTime === true && item.pending?.run?.excuses("failure") !== true;
    if (!failure.permanent && !isOver) return await context.failures.failed(context, item, failure);
    const { attempts } = await countFailure(context, item, failure);
    const rejected = failure.code === "handler-failed" ? "handler-rejected" : failure.code;
    const code = isOver ? "attempts-exhausted" : rejected;
    await quarantineItem(context, item, { code, error: failure.error, attempts });
  } catch (error) {
    if (isStoreAway(error) && (await context.waitForStore(error)))
      return runsAgain(context, item, { thrown, kind });
    failUncounted(context, [item], error);
  }
  return false;
}

function failureOf(thrown: unknown, kind: ErrorKind): Failure {
  if (isRetryIn(thrown)) {
    const { afterMs } = thrown;
    const error = new InboxError("handler-deferred", `The handler asked to run again in ${afterMs} ms.`);
    return { error, code: error.code, counts: false, permanent: false, afterMs };
  }
  const code = thrown instanceof InboxError ? thrown.code : "handler-failed";
  const counts = kind === "failure" || kind === "permanent";
  return { error: asError(thrown), code, counts, permanent: kind === "permanent", afterMs: undefined };
}
