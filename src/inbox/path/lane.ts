// The second step of a message: a lane tries it, waits for its key, and passes on what has happened, until it has its outcome.
import { InboxError } from "../../errors.ts";
import { KeyHeld } from "../../store/transaction/key-locks.ts";
import type { Attempted } from "../attempt/attempt-progress.ts";
import { attempt, type AttemptPlan } from "../attempt/attempt.ts";
import { KeyWait } from "../attempt/key-wait.ts";
import { mayPutBack, putBack } from "../attempt/put-back.ts";
import type { Claimed } from "../claim/claiming.ts";
import { passIgnored } from "../claim/pass-ignored.ts";
import { besideWitness } from "../crash/lost-connection.ts";
import { leaveQueue } from "../failure/leave-queue.ts";
import { noteBusy } from "../failure/note-busy.ts";
import { ignoring } from "../handlers/ignoring.ts";
import type { Work } from "../handlers/run-handlers.ts";
import type { Batch, Item } from "../item.ts";
import { withoutBlocked } from "../key-order.ts";
import type { LaneContext } from "../lane-context.ts";
import { withoutWithdrawn } from "../outage/withdrawn.ts";
import { removeCopies } from "../stored-webhooks/remove-copies.ts";
import type { Lane } from "../worker/lanes.ts";
import { conclude, concludeDoubtful, concludeKnown, giveBack, quarantineNow } from "./conclude.ts";
import { outage } from "./examine.ts";
import { finish, finishAll } from "./finish.ts";

/** The batches to try next, or the wait for the key of this one. */
type Tried = readonly Batch[] | KeyWait;

const none: readonly Item[] = [];

/**
 * Works through messages until each has its outcome. It tries them in one transaction if they may share one. If that fails, it tries
 * smaller batches, in order, so that the messages of a key stay in order. No two messages may have the same id. Never rejects.
 *
 * In a `lane`, it resolves early with the messages that the lanes should spread again. Without one, it does so only if a worker meets a pause.
 */
export async function workLane(context: LaneContext, batch: Batch, lane?: Lane): Promise<Batch> {
  const { sharing, pace } = context;
  const reviewing = lane && sharing.review(context);
  if (reviewing !== undefined) await reviewing;
  const { conflicts } = pace;
  const next: Batch[] = [batch];
  for (let part = next.shift(); part !== undefined; part = next.shift()) {
    const abandoned = sharing.abandonedCalls(context, part);
    if (abandoned !== undefined) await abandoned;
    let ready = withoutBlocked(context, stillWanted(context, part));
    if (lane?.resting !== undefined) ready = putBack(lane, ready, () => false);
    if (ready.length === 0) continue;
    if (!context.keyOwners.isKnown) {
      next.unshift(...(await withKeyOwners(context, ready)));
      continue;
    }
    const way = sharing.wayFor(ready);
    // A pause has ended the limits of all calls, so only the messages of a worker are left then.
    if (context.pause.isOn || (lane !== undefined && (way === undefined || pace.conflicts !== conflicts))) {
      next.unshift(ready);
      break;
    }
    // A message that was running when its connection ended may be the reason, so it runs alone.
    const at = ready.findIndex((item) => context.suspects.has(item));
    if (way === undefined) next.unshift(...ready.map((item) => [item]));
    else if (at < 0) {
      const plan = { way, lane, onKnown: concludeKnown };
      const tried = await tryBatch(context, ready, plan);
      if (!(tried instanceof KeyWait)) next.unshift(...tried);
      else if (mayPutBack(context, lane) && batch.some(({ order }) => order !== batch[0]!.order)) {
        // The other keys of this lane must not wait with it.
        tried.end();
        putBack(lane, ready, () => true);
      } else next.unshift(...(await afterWait(context, ready, { ...plan, wait: tried })));
    } else if (ready.length === 1)
      next.unshift(...(await trySuspect(context, ready, { way, lane: undefined, onKnown: concludeKnown })));
    else next.unshift(ready.slice(0, at), ready.slice(at, at + 1), ready.slice(at + 1));
    for (const item of ready) item.limit?.waitsAgain(item);
  }
  if (lane?.resting !== undefined) next.push(...lane.resting.values());
  return next.length === 0 ? none : next.flat();
}

/** Makes one attempt, and ends the messages whose outcome is certain. */
async function tryBatch(context: LaneContext, batch: Batch, plan: AttemptPlan): Promise<Tried> {
  if (batch.some((item) => ignoring(context, item) !== false)) return tryIgnored(context, batch, plan);
  const attempted = await attempt(context, batch, plan);
  const { work, failed, claimed } = attempted;
  if (work !== undefined) {
    finishCommitted(context, work);
    for (const { item, error } of work.unreadable)
      await quarantineNow(context, item, { code: error.code, error, attempts: 1 });
  }
  const next = failed === undefined ? attempted.next : await concludeFailed(context, attempted);
  if (claimed === undefined || claimed.doubtful.length + claimed.known.length === 0) return next;
  const renamed = await concludeNotNew(context, claimed);
  // A wait for a key means that all messages were new.
  return renamed.length === 0 || next instanceof KeyWait ? next : [renamed, ...next];
}

/** A success needs no verdict. After a crash here the broker delivers the messages again, and their claims show that they are done. */
function finishCommitted(context: LaneContext, { ran, results, behind }: Work): void {
  for (let i = 0; i < ran.length; i++)
    finish(context, ran[i]!, { outcome: "applied", settle: "ack", result: results[i] });
  for (const item of behind) finish(context, item, { outcome: "stored", settle: "ack", waitsFor: "key" });
}

/** A webhook that has failed keeps its key until its receiver has stored it. Otherwise the next one could overtake it. */
async function concludeFailed(
  context: LaneContext,
  { failed, keptTurn }: Attempted,
): Promise<readonly Batch[]> {
  const first = keptTurn && failed!.batch[0];
  const next = await conclude(context, failed!);
  if (first?.processed?.settle === "retry") first.line!.request!.keepKey(keptTurn!);
  else keptTurn?.end();
  return next;
}

/** This takes another connection, so it comes after the attempt's is free. Resolves with the messages that have taken their second ids. */
async function concludeNotNew(context: LaneContext, { doubtful, known }: Claimed): Promise<Batch> {
  const renamed = await concludeDoubtful(context, doubtful);
  finishAll(context, await leaveQueue(context, known));
  await removeCopies(context, known);
  return renamed;
}

async function tryIgnored(
  context: LaneContext,
  batch: Batch,
  { lane }: AttemptPlan,
): Promise<readonly Batch[]> {
  const { known = [], endings = [], step, next = [] } = await passIgnored(context, batch, lane?.chain);
  concludeKnown(context, known);
  finishAll(context, endings);
  return step === undefined ? next : [...(await conclude(context, step)), ...next];
}

/** Tries a message that may have ended its connection. If it is not the message's turn, that uses no attempt. */
async function trySuspect(context: LaneContext, batch: Batch, plan: AttemptPlan): Promise<readonly Batch[]> {
  const next = await besideWitness(context, batch[0]!, async (watched) => {
    const tried = await tryBatch(watched, batch, plan);
    return tried instanceof KeyWait ? afterWait(watched, batch, { ...plan, wait: tried }) : tried;
  });
  if (next !== undefined) return next;
  const text = "The database has crashed, so the messages that were running then are tried one at a time.";
  return conclude(context, {
    at: "alone",
    batch,
    error: new InboxError("busy", text),
    errorKind: "environment",
  });
}

/** Finds out whose keys the messages take, and returns what to try next. */
const withKeyOwners = (context: LaneContext, batch: Batch): Promise<readonly Batch[]> =>
  context.keyOwners.learn(context).then(
    () => [batch],
    (error: unknown) => conclude(context, outage(context, batch, error)),
  );

/** Tries a batch again when its key is free. */
function afterWait(
  context: LaneContext,
  batch: Batch,
  plan: AttemptPlan & { readonly wait: KeyWait },
): Promise<readonly Batch[]> {
  const { lane, wait } = plan;
  const first = batch[0]!;
  // A single lane promises the order of arrival, so it waits with the message until that has had its time.
  const isLent = mayPutBack(context, lane) || first.keyMisses > 0;
  return wait.until(batch, isLent ? lane : undefined, {
    async tryAgain() {
      const wanted = stillWanted(context, batch);
      return wanted.length < batch.length ? [wanted] : tryBatch(context, batch, plan);
    },
    onSlow: () => void noteBusy(context, first, new KeyHeld()),
    onLate: () => giveBack(context, [first], { hindrance: "key-held" }),
  });
}

const isOver = ({ limit }: Item): boolean => limit?.isOver === true;

/** Drops the messages that their source reads again, and the calls that may no longer begin. Returns the others. */
function stillWanted(context: LaneContext, batch: Batch): Batch {
  const wanted = withoutWithdrawn(context, batch);
  if (!wanted.some(isOver)) return wanted;
  const inTime = wanted.filter((item) => !isOver(item));
  const late = wanted.filter(isOver);
  // A pause is not a failure.
  finishAll(
    context,
    late.map((item) => ({ item, processed: item.limit!.refusal, isQuiet: item.limit!.isPaused })),
  );
  return inTime;
}
