// The four steps of an attempt, in their order: begin, claim, handle, commit.
import { hasCode, ignore } from "../../errors.ts";
import { inTurn } from "../../orm/handler-scope.ts";
import { publish } from "../../observe/events.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { busyLoop } from "../../util/busy-loop.ts";
import { mayBegin } from "../calls/begin-limit.ts";
import type { Claimed } from "../claim/claiming.ts";
import { Blame, blameOf } from "./blame.ts";
import { runAfterCommit } from "../handlers/after-commit.ts";
import { Interrupt } from "../handlers/interrupt.ts";
import {
  firstFailed,
  runHandlers,
  workOf,
  type SentStatement,
  type Stage,
  type Work,
} from "../handlers/run-handlers.ts";
import { OutOfTurn } from "../handlers/turns.ts";
import { waitForHandler } from "../handlers/wait-for-handler.ts";
import type { Batch } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { checkLines, GivesWay, isOnTrial } from "../stored-webhooks/give-way.ts";
import { mayBeStored } from "../stored-webhooks/webhook-rules.ts";
import type { Attempt, Begun, Claim } from "./attempt-progress.ts";
import { beginBatch } from "./begin-batch.ts";
import { shortWaitMs } from "./key-turn.ts";
import { KeyWait } from "./key-wait.ts";
import { withFreeKeys } from "./put-back.ts";
import { readPayloads } from "./read-payloads.ts";
import { renewPause } from "./renew-pause.ts";

/** Begins the transaction. */
export async function begin({ context, given, way, lane, keys, end, handles }: Attempt): Promise<Begun> {
  // In a chain, the claim is sent together with the previous message's COMMIT. If it waited for a key, the answer to that COMMIT would wait too.
  const waitsInClaim =
    keys !== undefined && given.length === 1 && KeyWait.isContended(context) && lane?.chain.open !== true;
  const tx = await beginBatch(context, given, { way, lane, turn: handles ? keys?.turn : undefined, end });
  return { step: "begun", tx, batch: given, waitsInClaim };
}

/**
 * Locks the keys before the claim, if there are several, or one was held at the last attempt. Otherwise the ids would be held during a long
 * wait for a key, and each duplicate would wait too. `undefined`: there is nothing to lock yet.
 *
 * Resolves with the batches to try, without the messages whose keys others have. Only a single batch may go on in this transaction.
 */
export function lockKeysFirst(attempt: Attempt, { tx }: Begun): Promise<readonly Batch[]> | undefined {
  const { context, given, lane, keys, handles } = attempt;
  if (handles && keys?.turn.hasSeveral === true)
    return tx.tryKeys().then((held) => {
      if (held.size > 0) context.pace.missedKey();
      return withFreeKeys(context, given, { lane, held });
    });
  return keys?.hasMissed === true ? keys.wait.lock(tx, true).then(() => [given]) : undefined;
}

/** Stores the ids, and resolves with which messages are new. */
export async function claim({ context, claiming, keys }: Attempt, begun: Begun): Promise<Claim> {
  const { tx, batch, waitsInClaim } = begun;
  const sentAt = performance.now();
  const send = (): Promise<Claimed> => claiming.claim(context, tx, batch);
  const claimed = await (waitsInClaim && keys !== undefined ? keys.wait.inClaim(tx, send) : send());
  return { step: "claimed", tx, batch, claimed, sentAt };
}

/**
 * Answers the duplicates, and then gets the key for the new messages. In the other order, a duplicate would wait for a key that it does not
 * need. The pause is read last, because it may have begun during the wait for the key. Resolves with how many messages are new.
 */
export async function finishClaim(attempt: Attempt, claim: Claim): Promise<number> {
  const { context, given, keys, handles } = attempt;
  const { tx, claimed } = claim;
  const beginning = tx.begun();
  if (beginning !== undefined) await beginning;
  const fresh = noteClaim(attempt, claim);
  checkLines(context, tx, { batch: given, claimed });
  if (!handles || fresh === 0) return fresh;
  if (keys !== undefined && !tx.hasKeys()) await keys.wait.lock(tx, false);
  if (context.pause.isOutdated) await renewPause(context, tx);
  return fresh;
}

/** Whether the claim has left messages that may run now. `fresh`: how many are new. */
export const mayHandle = (
  { context, handles }: Attempt,
  { claimed: { open } }: Claim,
  fresh: number,
): boolean => open.length > 0 && (fresh === 0 || handles) && !context.pause.isOn && mayBegin(open);

/** Asks for the lane's write lock, if it has one. The handlers' statements then queue behind that request, which saves a round trip. */
export function queueForWriteLock({ context, way, lane }: Attempt, claim: Claim): Claim {
  if (way.plain === undefined || lane?.writeLock === undefined) return claim;
  const waitMs = context.settings.maxTransactionMs + shortWaitMs;
  return { ...claim, missedWriteLock: claim.tx.queueBehind(lane.writeLock, waitMs) };
}

/** Runs the handlers of the new messages. */
export function handle(attempt: Attempt, claim: Claim): Promise<Work> {
  attempt.briefUse?.beginHandler();
  // A handler that awaits a call of the inbox with its own key would wait for itself, so the call borrows that key. A handler that only
  // returns plain statements awaits nothing. Its calls are therefore not tied to it, and wait for the key like any other message.
  const turn = attempt.way.plain === undefined ? attempt.keys?.turn : undefined;
  return inTurn(turn, runNew.bind(undefined, attempt, claim));
}

/**
 * Commits the ids together with the handlers' work. Before that, it gives back the ids of messages that have not run, or they would count as
 * applied. Callbacks run afterwards, while the key is still held.
 */
export async function commit(attempt: Attempt, { tx, batch, claimed }: Claim, work: Work): Promise<void> {
  const { context, claiming, way, lane, keys, end } = attempt;
  const turn = keys?.turn;
  if (way.shared) await checkShared(context, { tx, way }, work);
  if (work.ran.some(isOnTrial)) await endTrial(work);
  if (work.ran.length < claimed.open.length) await claiming.release(tx, work);
  // Callbacks may need the connection, and whatever else is left needs the lane.
  const isLast = work.callbacks.length === 0 && work.ran.length === batch.length;
  // This message may have borrowed its key from the handler that passed it on. After `close`, that handler's transaction does not end before
  // this one has committed. A statement that still waited for one of that handler's rows would then be in a deadlock that PostgreSQL cannot see.
  if (turn?.isCovered === true) await succeeded(work.statements);
  const borrowing = turn?.close();
  if (borrowing !== undefined) await waitForBorrowers(context, borrowing);
  await sendCommit(tx, work.statements, {
    end,
    finished: claiming.finish(tx, work),
    onSent: isLast ? lane?.passOn : undefined,
  });
  end.settle("committed");
  turn?.committed();
  claiming.committed?.(context, work);
  noteCommit(context, batch, work);
  if (work.callbacks.length > 0) await runAfterCommit(context, work.callbacks, { turn, lane });
}

/** Passes on the messages that were known. Returns how many need their handler. */
function noteClaim(
  { context, onKnown }: Attempt,
  { batch: { length: size }, claimed, sentAt }: Claim,
): number {
  const fresh = claimed.open.length - claimed.behind.size;
  publish("claimed", { consumer: context.name.consumer, size, fresh, ms: performance.now() - sentAt });
  onKnown(context, claimed.known);
  context.sharing.claimed(size, fresh);
  return fresh;
}

/** The wait has a limit, because a borrower's deferred trigger may be waiting for a row of this transaction. */
export const waitForBorrowers = (context: LaneContext, commits: Promise<unknown>): Promise<unknown> =>
  waitForHandler(context, (over) => Promise.race([commits, over]));

/**
 * Reads the payloads of the new messages and runs their handlers. Throws a `Blame` if the work cannot be
 * committed.
 */
async function runNew({ context, way, keys, end }: Attempt, { tx, claimed }: Claim): Promise<Work> {
  const { open, behind, later } = claimed;
  const resting = mayBeStored(open[0]!) ? busyLoop.rest() : undefined;
  if (resting !== undefined) await resting;
  const interrupt = new Interrupt(context, tx, open, end);
  // V8 makes a function literal that is assigned to a property in its old generation. It would keep the whole message there.
  if (keys !== undefined) keys.turn.interrupt = interrupt.end.bind(interrupt);
  try {
    const aside = behind.size > 0 || (later !== undefined && later.size > 0);
    const fresh = aside ? open.filter((item) => !behind.has(item) && later?.has(item) !== true) : open;
    const reading = readPayloads(context, fresh, way);
    const readable = reading instanceof Promise ? await reading : reading;
    const work = workOf(claimed, readable, await runHandlers(context, { tx, interrupt, way, end }, readable));
    const { route } = context.settings;
    publish("handled", {
      consumer: context.name.consumer,
      size: work.ran.length,
      ms: work.workMs,
      route: route.name,
    });
    // The time runs until the handlers' statements are answered. It never limits the commit.
    const last = work.statements.findLast(({ ofHandler }) => ofHandler);
    if (last === undefined) interrupt.close();
    else last.answer.then(() => interrupt.close(), ignore);
    return work;
  } catch (error) {
    const { item, failure } = blameOf(error);
    interrupt.limitStatements();
    // An ORM does not tell that the connection of its transaction is lost.
    if (tx.db !== undefined) await tx.healthy(true);
    // A lost connection makes handlers fail in any way.
    throw new Blame(interrupt.lost() ?? failure, item);
  }
}

/** Waits for the statements of a shared transaction. Throws if one has failed, or if a migration has come since their review. */
async function checkShared(
  { sharing }: LaneContext,
  { tx, way: { plain } }: Pick<Stage, "tx" | "way">,
  { ran, statements }: Work,
): Promise<void> {
  const holds = plain === undefined || ran.length < 2 ? undefined : tx.stillPlain(plain);
  holds?.catch(ignore);
  await succeeded(statements);
  if ((await holds) !== false) return;
  sharing.profile.outdated(plain);
  throw new OutOfTurn();
}

/** Waits for statements, and throws the `Blame` of the first that has failed. */
async function succeeded(statements: readonly SentStatement[]): Promise<void> {
  const blame = await firstFailed(statements);
  if (blame !== undefined) throw blame;
}

/** A trial has worked only if its statements have. */
async function endTrial({ ran, statements }: Work): Promise<never> {
  await succeeded(statements);
  throw new GivesWay(ran.filter(isOnTrial));
}

interface Committing {
  readonly end: Attempt["end"];
  /** The statement that marks the messages as done. */
  readonly finished: Promise<void> | undefined;
  /** Called when COMMIT is sent, unless a handler's statement before it may still take long. */
  readonly onSent: (() => void) | undefined;
}

/**
 * Sends COMMIT right behind the statements, without waiting for their answers: if one of them failed, the
 * server rolls back and says so. It waits only if the row count of a statement matters, or if the driver may
 * have refused one. Throws a `Blame` if nothing was committed, or if that is unknown.
 */
async function sendCommit(
  tx: LaneTransaction,
  statements: readonly SentStatement[],
  { end, finished, onSent }: Committing,
): Promise<void> {
  finished?.catch(ignore);
  const returned = statements.some(({ ofHandler }) => ofHandler);
  const waits = (returned && !tx.sendsAll()) || statements.some(({ expected }) => expected !== undefined);
  if (waits) await succeeded(statements);
  if (end.timeout !== undefined) throw end.timeout;
  try {
    const committed = tx.commit();
    if (waits || !returned) onSent?.();
    await committed;
  } catch (error) {
    const blame = await firstFailed(statements);
    // The statement that ran when the connection ended is the first one without an answer.
    if (hasCode(error, "commit-unknown")) throw new Blame(error, blame?.item);
    if (blame !== undefined) throw blame;
    // If `finished` failed, it says why the server refused the commit.
    await finished;
    throw error;
  }
}

function noteCommit(context: LaneContext, batch: Batch, { ran, left, startedAt }: Work): void {
  const ms = performance.now() - startedAt;
  publish("committed", { consumer: context.name.consumer, size: ran.length, ms });
  // If time ran out, no more messages would have fitted than ran.
  const size = left.length > 0 ? ran.length : batch.length;
  context.pace.ended(size, { ran: ran.length, workMs: ms });
  context.suspects.clear(ran);
}
