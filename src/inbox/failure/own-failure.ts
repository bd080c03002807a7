// The facts of a message that has failed alone in its transaction, which is rolled back by now.
import { InboxError, PermanentError } from "../../errors.ts";
import { showValue } from "../../util/show-value.ts";
import { listened, publish } from "../../observe/events.ts";
import { reasonOf } from "../../observe/reason.ts";
import { webhookPatienceMs } from "../../queue/retry.ts";
import { ageOfCopy } from "../../store/queue/webhook-copies.ts";
import { judgeTimeout } from "../breaker/judge-timeout.ts";
import { spareIfAllFail, spareIfAllFailAnywhere } from "../breaker/spare.ts";
import { isQuarantine, isRetryIn } from "../handler.ts";
import type { Item } from "../item.ts";
import { waitsInLane } from "../key-order.ts";
import type { LaneContext } from "../lane-context.ts";
import type { Facts, Setback } from "../path/steps.ts";
import { storesNothing } from "../stored-webhooks/webhook-rules.ts";
import type { Keeper } from "../worker/keeper.ts";
import { asError, type ErrorKind } from "./classify-error.ts";
import { causeOf, refusalIn, type Failure } from "./failure.ts";

type Alone = Extract<Setback, { readonly errorKind: ErrorKind }>;

/** Tells listeners of the failure, once. Judging it follows, and may have to be repeated after an outage. */
export async function examineAlone(context: LaneContext, setback: Alone): Promise<Facts | Setback> {
  const { batch, error } = setback;
  const item = batch[0]!;
  if (listened("failed") && !isRetryIn(error)) publishFailure(context, item, error);
  if (item.request?.arrival?.source === item.source) item.request.refusal = refusalIn(error);
  await context.witness?.close();
  const { kind } = context.settings.protect;
  const judging = { ...setback, at: "judging" } as const;
  const isUnclaimed = item.pending === undefined && (kind === "versions" || kind === "idempotent");
  // Only a message that may have to wait needs a place in the ledger.
  return isUnclaimed && !storesNothing(item) ? { trouble: "unclaimed", batch, ifNew: judging } : judging;
}

function publishFailure(
  { name: { consumer }, settings }: LaneContext,
  { message }: Item,
  thrown: unknown,
): void {
  const error = isQuarantine(thrown) ? new PermanentError(thrown.reason) : thrown;
  publish("failed", { consumer, message, reason: reasonOf(error), error, route: settings.route.name });
}

/** Finds out whether a failure uses an attempt, and whether trying again can help. Rejects if the store does. */
export async function judgeFailure(context: LaneContext, setback: Alone): Promise<Facts | Setback> {
  const { batch, error, errorKind } = setback;
  const { keeper, settings } = context;
  const item = batch[0]!;
  const isExcused = (): boolean => item.pending?.run?.excuses("failure") === true;
  if (isExcused() && (isQuarantine(error) || errorKind === "permanent"))
    return {
      ...setback,
      error: isQuarantine(error) ? new Error(error.reason) : error,
      errorKind: "environment",
    };
  if (isQuarantine(error))
    return { trouble: "rejected", batch, reason: error.reason, attemptsBefore: item.pending?.attempts ?? 0 };
  let failure = failureOf(error, errorKind);
  if (!failure.counts && context.signal?.aborted === true)
    return { trouble: "hindrance", batch, hindrance: "failed", error: failure.error };
  if (errorKind === "timeout" || errorKind === "rate-limit")
    failure = await judgeTimeout(context, item, { failure, kind: errorKind });
  if (await hasOutlastedCopy(context, item, failure))
    failure = { ...failure, counts: true, isOutOfTime: true };
  const isOver = failure.isOutOfTime === true && !isExcused();
  if (!failure.permanent && !isOver)
    failure = keeper ? inWorker(context, keeper, { item, failure }) : await inCall(context, item, failure);
  const waitsIn = keeper === undefined ? "caller" : waitsInLane(settings, item) ? "lane" : "queue";
  return { trouble: "failure", batch, failure, waitsIn, isOver };
}

/**
 * Whether the repeat of a stored webhook has met an outage for all of its three days. A worker counts such failures, but a route that only
 * has `fetch` has no worker, and each repeat begins that count again.
 */
async function hasOutlastedCopy(
  { store, settings }: LaneContext,
  item: Item,
  failure: Failure,
): Promise<boolean> {
  if (item.copy === undefined || item.pending !== undefined || causeOf(failure) !== "outside") return false;
  return (await ageOfCopy(store, item.copy)) >= Math.max(webhookPatienceMs, settings.retry.webhookPatienceMs);
}

function failureOf(thrown: unknown, kind: ErrorKind): Failure {
  if (isRetryIn(thrown)) {
    const { afterMs } = thrown;
    const error = new InboxError("handler-deferred", `The handler asked to run again in ${afterMs} ms.`);
    return { error, code: error.code, counts: false, permanent: false, afterMs };
  }
  const code = thrown instanceof InboxError ? thrown.code : "handler-failed";
  const counts = kind === "failure" || kind === "permanent";
  const error = refusalIn(thrown) ?? asError(thrown);
  return { error, code, counts, permanent: kind === "permanent", afterMs: undefined };
}

/** Asks the breaker whether the handler is broken, in any process. */
async function inCall(context: LaneContext, item: Item, thrown: Failure): Promise<Failure> {
  const failure = await spareIfAllFailAnywhere(context, item, thrown);
  // If refusals have made the handler count as broken, that is no reason to answer 202.
  if (item.request !== undefined)
    item.request.failedWith = context.breakers.of(item.source).hasRefused ? thrown : failure;
  return failure;
}

/** Asks the breaker whether the handler is broken. A worker that ends when its messages are done does not wait for it to be mended. */
function inWorker(
  context: LaneContext,
  keeper: Keeper,
  { item, failure }: { readonly item: Item; readonly failure: Failure },
): Failure {
  if (keeper.isEnding?.() !== true) return spareIfAllFail(context, item, failure);
  if (keeper.isRun === true) sayWhatRunWaitsFor(context, item, failure);
  return failure;
}

/** An import that retries without using attempts looks as if it hung. The first two failures are left out, because most outages are short. */
function sayWhatRunWaitsFor({ settings: { log } }: LaneContext, item: Item, failure: Failure): void {
  if (causeOf(failure) !== "outside" || Math.max(item.deferrals, item.pending?.deferrals ?? 0) < 2) return;
  const text =
    `This run cannot end while message ${showValue(item.id)} keeps failing (${log.textOf(failure.error)}). That counts as an outage, ` +
    "and is retried for about a day. You can stop the run, and repeat it later. To give up on timeouts and 429 sooner, set retry.maxElapsedMs.";
  log.repeated("warn", "run-waits", text);
}
