import { publish } from "../../observe/events.ts";
import type { LaneTransaction } from "../../store/ledger/lane-transaction.ts";
import { afterFailedClaim, afterRollback } from "../failure/after-rollback.ts";
import { leaveQueue } from "../failure/leave-queue.ts";
import { quarantineDoubtful } from "../failure/quarantine-doubtful.ts";
import { quarantineItem } from "../failure/quarantine-item.ts";
import { storeAway } from "../failure/store-away.ts";
import { hasKeys, type Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { settle } from "../settle.ts";
import { runAfterCommit } from "./after-commit.ts";
import { claimingFor, type Claimed } from "./claiming.ts";
import { commit } from "./commit.ts";
import { handle } from "./handle.ts";
import { answerKnown } from "./known.ts";
import type { Work } from "./work.ts";

/**
 * Tries a batch in one transaction: begin, claim, handle, finish, commit. Gives each message its outcome once
 * that is certain, and returns what to try next.
 */
export async function attempt(context: LaneContext, batch: Batch): Promise<readonly Batch[]> {
  const claiming = claimingFor(context, batch);
  const { consumer } = context.name;
  let tx: LaneTransaction | undefined;
  let claimed: Claimed | undefined;
  try {
    tx = await begin(context, batch);
    const begunAt = performance.now();
    claimed = await claiming.claim(context, tx, batch);
    const { open, behind, known } = claimed;
    const ms = performance.now() - begunAt;
    publish("claimed", { consumer, size: batch.length, fresh: open.length - behind.size, ms });
    answerKnown(context, known);
    if (open.length === 0) return await endEmpty(context, tx, batch);
    const work = await handle(context, tx, claimed);
    await claiming.release(tx, work);
    await commit(tx, work.statements, claiming.finish(tx, work));
    claiming.committed?.(context, work);
    return await answer(context, batch, work);
  } catch (error) {
    await tx?.rollback(error);
    // What is missing shows which step failed.
    if (tx === undefined) return await storeAway(context, batch, error);
    if (claimed === undefined) return await afterFailedClaim(context, batch, error);
    return await afterRollback(context, claimed.open, error);
  } finally {
    // These take another connection, so this one is given back first.
    for (const one of claimed?.doubtful ?? []) await quarantineDoubtful(context, one);
    if (claimed !== undefined) await leaveQueue(context, claimed.known);
  }
}

function begin({ store, name, settings, pace }: LaneContext, batch: Batch): Promise<LaneTransaction> {
  const size = batch.length;
  publish("begun", { consumer: name.consumer, size });
  // Without keys, two lanes may wait for each other's rows. PostgreSQL needs a second to notice that
  // (deadlock_timeout).
  const workLockTimeoutMs = size > 1 && !hasKeys(batch) ? pace.lockWaitMs(size) : undefined;
  return store.begin(name, { ...settings.transaction, workLockTimeoutMs });
}

/** Ends a transaction that has nothing to handle. */
async function endEmpty({ pace }: LaneContext, tx: LaneTransaction, batch: Batch): Promise<readonly Batch[]> {
  await tx.rollback();
  pace.ended(batch.length, { ran: 0, workMs: 0, keyed: hasKeys(batch) });
  return [];
}

/**
 * Gives the messages of a committed transaction their outcomes. After a crash here the broker delivers them
 * again, and their claims show that they are done.
 */
async function answer(context: LaneContext, batch: Batch, work: Work): Promise<readonly Batch[]> {
  const { ran, results, left, startedAt, workMs } = work;
  publish("committed", {
    consumer: context.name.consumer,
    size: ran.length,
    ms: performance.now() - startedAt,
  });
  // If time ran out, no more messages would have fitted than ran.
  const size = left.length > 0 ? ran.length : batch.length;
  context.pace.ended(size, { ran: ran.length, workMs, keyed: hasKeys(batch) });
  context.suspects.clear(ran);
  if (work.callbacks.length > 0) await runAfterCommit(context, work.callbacks);
  for (const [i, item] of ran.entries())
    settle(context, item, { outcome: "applied", settle: "ack", result: results[i] });
  for (const item of work.behind)
    settle(context, item, { outcome: "stored", settle: "ack", waitsFor: "key" });
  for (const { item, error } of work.unreadable)
    await quarantineItem(context, item, { code: error.code, error, attempts: 1 });
  return [left];
}
