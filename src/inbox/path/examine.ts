// Finds out the facts of a setback, for `decide`. It may ask the database, and it notes what the setback teaches about later attempts.
import { setTimeout as sleep } from "node:timers/promises";
import { hasCode } from "../../errors.ts";
import { isOutOfDate } from "../../store/drivers/pending.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import { isNotWanted } from "../../store/transaction/lane-transaction.ts";
import type { FailedAttempt } from "../attempt/attempt-progress.ts";
import { blameOf, type Blame } from "../attempt/blame.ts";
import { PauseLocked } from "../attempt/renew-pause.ts";
import { areAllOver } from "../calls/begin-limit.ts";
import { isAtFault, wasAnnounced } from "../crash/lost-connection.ts";
import { classifyError, isStoreAway, kindOfFailure } from "../failure/classify-error.ts";
import { examineDoubt } from "../failure/doubts.ts";
import { examineAlone, judgeFailure } from "../failure/own-failure.ts";
import { isIgnoredResult } from "../handler.ts";
import { OutsideWrites, WroteOutside } from "../handlers/outside-writes.ts";
import { OutOfTurn } from "../handlers/turns.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { isOwnStoreAway, storeAnswers } from "../outage/store-answers.ts";
import { isWithdrawn } from "../outage/withdrawn.ts";
import { GivesWay } from "../stored-webhooks/give-way.ts";
import type { Facts, Setback } from "./steps.ts";

/** PostgreSQL's code for a lock timeout. */
const lockNotAvailable = "55P03";

/** Resolves with the facts, or with a narrower setback to examine next. Rejects if the store does. */
export async function examine(context: LaneContext, setback: Setback): Promise<Facts | Setback> {
  const { batch } = setback;
  switch (setback.at) {
    case "begin":
      if (areAllOver(batch) || isNotWanted(setback.error)) return { trouble: "none", batch };
      return outage(context, batch, setback.error);
    case "claim":
      return afterClaim(context, batch, setback.error);
    case "work":
      return afterWork(context, setback);
    case "alone":
      return examineAlone(context, setback);
    case "judging":
      return judgeFailure(context, setback);
    case "doubt":
      return examineDoubt(context, batch[0]!, setback.doubt);
  }
}

/** The facts of a database that is away. */
export const outage = ({ signal }: LaneContext, batch: Batch, error: unknown): Facts => ({
  trouble: "outage",
  batch,
  error,
  isStopping: signal?.aborted === true,
});

/** The claim has failed, so no handler has run. */
async function afterClaim(context: LaneContext, batch: Batch, error: unknown): Promise<Facts | Setback> {
  const away = isStoreAway(error) ? error : await context.store.lossBehind?.(error);
  if (away !== undefined) return outage(context, batch, away);
  if (batch.length > 1) return { trouble: "one-of-many", batch, error, atFault: undefined };
  // The claim has waited for the other transaction already.
  if (hasCode(error, lockNotAvailable))
    return { trouble: "hindrance", batch, hindrance: "claim-held", error };
  const errorKind = classifyError(error);
  return errorKind === "conflict"
    ? conflict(context, batch, error)
    : { at: "alone", batch, error, errorKind };
}

/** A handler or the commit has failed. */
async function afterWork(
  context: LaneContext,
  { batch, error: thrown, begun }: Extract<FailedAttempt, { readonly at: "work" }>,
): Promise<Facts | Setback> {
  if (thrown instanceof GivesWay) return { trouble: "out-of-order", batch, items: thrown.items };
  if (thrown instanceof PauseLocked)
    return { trouble: "hindrance", batch, hindrance: "claim-held", error: thrown.cause };
  const blame = blameOf(thrown);
  const { failure: error, item: atFault } = blame;
  if (await isOwnStoreAway(context, error)) return afterLostConnection(context, batch, blame);
  const loss = await context.store.lossBehind?.(error);
  if (loss !== undefined) return outage(context, batch, loss);
  const write =
    batch.length === 1 && !isIgnoredResult(error) && (await OutsideWrites.repeatedBy(context, batch[0]!));
  if (write) {
    // "The write was refused" must not come first, because another write has run.
    const isRefusal = hasCode(error, "invalid-handler");
    const told =
      error instanceof WroteOutside ? error : new WroteOutside(write, isRefusal ? undefined : error);
    return { at: "alone", batch, error: told, errorKind: "permanent" };
  }
  // The lane gives back the messages that their source reads again.
  if (batch.some(isWithdrawn) || error instanceof OutOfTurn) return { trouble: "none", batch };
  if (error instanceof KeyHeld && batch.length === 1)
    return { trouble: "hindrance", batch, hindrance: "key-held", error };
  if (hasCode(error, "lease-lost")) return { trouble: "hindrance", batch, hindrance: "failed", error };
  const errorKind = isIgnoredResult(error) ? "failure" : kindOfFailure(error, context.settings);
  if (batch.length > 1) {
    if (errorKind !== "conflict") return { trouble: "one-of-many", batch, error, atFault };
    if (isOutOfDate(error)) return { trouble: "one-of-many", batch, error, atFault: undefined };
    context.pace.conflicted(batch.length, begun);
    if (atFault !== undefined) atFault.conflicts++;
    return { trouble: "one-of-many", batch, error, atFault };
  }
  if (errorKind === "conflict") return conflict(context, batch, error);
  context.suspects.clear(batch);
  if (!isIgnoredResult(error)) return { at: "alone", batch, error, errorKind };
  return batch[0]!.pending?.run?.excuses("ignored") === true
    ? { at: "alone", batch, error: new Error(error.reason), errorKind: "environment" }
    : { trouble: "ignored", batch, reason: error.reason };
}

const conflict = ({ settings }: LaneContext, batch: Batch, error: unknown): Facts => ({
  trouble: "conflict",
  batch,
  error,
  times: ++batch[0]!.conflicts,
  most: settings.limits.maxConflicts,
});

/** The connection has ended while handlers ran. See `besideWitness`. */
async function afterLostConnection(
  context: LaneContext,
  batch: Batch,
  { failure: error, item: atFault }: Blame,
): Promise<Facts | Setback> {
  const { suspects } = context;
  // A server that stops does not end all of its connections at the same moment.
  await sleep(100);
  const suspect = batch.length === 1 ? batch[0] : atFault;
  if (batch.length === 1 && suspects.has(suspect!))
    return {
      at: "alone",
      batch,
      error,
      errorKind: (await isAtFault(context, error)) ? "failure" : "environment",
    };
  const answers = await storeAnswers(context.store);
  if (answers) await context.afterOutage();
  if (suspect !== undefined && (answers || !wasAnnounced(error))) suspects.add(suspect);
  return {
    trouble: "connection-lost",
    batch,
    error,
    atFault,
    answers,
    wasAnnounced: wasAnnounced(error),
    keepsMessages: context.keeper !== undefined,
    isStopping: context.signal?.aborted === true,
  };
}
