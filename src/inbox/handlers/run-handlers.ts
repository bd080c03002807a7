import { hasCode } from "../../errors.ts";
import type { InHand } from "../../store/built-work.ts";
import type { LaneTransaction } from "../../store/transaction/lane-transaction.ts";
import { unexpectedRows, type ExpectedRows } from "../../store/row-count.ts";
import type { BuiltStatement, QueryResult } from "../../store/statement.ts";
import { collectEffects, type CollectedEffects } from "./handler-outbox.ts";
import { quarantine, type BatchHandler, type MessageHandler } from "../handler.ts";
import { idDigestOf, keyOf, type Batch, type Item } from "../item.ts";
import { historyOf } from "../keep-history.ts";
import { needsDecisionText } from "../../message/needs-decision.ts";
import { withDeadline } from "./deadline.ts";
import type { LaneContext } from "../lane-context.ts";
import { obstacles, type HandlerProfile } from "../sharing/handler-profile.ts";
import { overlappingParts } from "../sharing/overlap.ts";
import { ownWay, type Way } from "../sharing/sharing.ts";
import type { CommitCallback } from "./after-commit.ts";
import { asCaller } from "./as-caller.ts";
import { callHandler, mustRunAlone } from "./call-handler.ts";
import { inHandOf } from "./in-hand-of.ts";
import type { Claimed } from "../claim/claiming.ts";
import { Blame } from "../attempt/blame.ts";
import type { Interrupt } from "./interrupt.ts";
import type { Readable, Unreadable } from "../attempt/read-payloads.ts";
import type { TransactionEnd } from "../attempt/transaction-end.ts";
import { OutsideWrites, WroteOutside } from "./outside-writes.ts";
import { surroundingsOf, type Surroundings } from "./surroundings.ts";
import { sendEffects, sent } from "./send-effects.ts";
import { sendResults } from "./send-results.ts";
import { superviseOrm } from "./supervise-orm.ts";
import { OutOfTurn, Turns } from "./turns.ts";

/** What the handlers of one transaction did. */
export interface Ran {
  /** The messages whose handlers ran, in that order. The others need another transaction. */
  readonly ran: Batch;
  /** What the handlers returned, in the same order. */
  readonly results: readonly unknown[];
  /** Statements that the handlers returned, and their effects. The answers may still be on the way. */
  readonly statements: readonly SentStatement[];
  /** What the handlers gave to `afterCommit`. */
  readonly callbacks: readonly CommitCallback[];
  /** When the first handler began, by `performance.now()`. */
  readonly startedAt: number;
  /** How long the handlers took, in milliseconds. */
  readonly workMs: number;
}

export interface SentStatement {
  readonly statement: BuiltStatement;
  readonly answer: Promise<QueryResult>;
  /** How many rows it must change, if that matters. */
  readonly expected?: ExpectedRows | undefined;
  /** Whether a handler returned it. Such a statement may take long. */
  readonly ofHandler: boolean;
  /** Tells which message is at fault if the statement fails, as far as that is known. */
  readonly atFault: Item | undefined | (() => Item | undefined);
}

/** Where handlers run. */
export interface Stage {
  readonly tx: LaneTransaction;
  readonly interrupt: Interrupt;
  readonly effects: CollectedEffects;
  /** What was sent for the handlers so far. */
  readonly statements: SentStatement[];
  readonly callbacks: CommitCallback[];
  readonly turns: Turns;
  readonly way: Way;
  readonly profile: HandlerProfile;
  readonly inHand: InHand | undefined;
  readonly surroundings: Surroundings;
}

/** Runs the handlers of a batch. Throws a `Blame` for the first that fails. */
export async function runHandlers(
  context: LaneContext,
  {
    tx,
    interrupt,
    end,
    way = ownWay,
  }: Pick<Stage, "tx" | "interrupt"> & { readonly way?: Way; readonly end?: TransactionEnd },
  readable: Readable,
): Promise<Ran> {
  const statements: SentStatement[] = [];
  const callbacks: CommitCallback[] = [];
  const effects = collectEffects(context.settings.outbox);
  const { items, messages } = readable;
  const [first] = items;
  const startedAt = performance.now();
  if (first === undefined) return { ran: [], results: [], statements, callbacks, startedAt, workMs: 0 };
  const undecided = items.find(needsDecision);
  if (undecided !== undefined) throw new Blame(quarantine(needsDecisionText), undecided);
  for (const item of items) {
    const repeated = end && OutsideWrites.repeatedBy(context, item);
    const write = repeated && (await repeated);
    if (write !== undefined) throw new Blame(new WroteOutside(write), item);
  }
  const deadline = first.limit?.deadline;
  const handler = deadline ? withDeadline(context.settings.handler, deadline) : context.settings.handler;
  if (tx.db !== undefined) superviseOrm(context, tx);
  const { profile } = context.sharing;
  const stage: Stage = {
    tx,
    interrupt,
    effects,
    statements,
    callbacks,
    turns: new Turns(),
    way,
    profile,
    inHand: inHandOf(context, items),
    surroundings: surroundingsOf(context, end, interrupt),
  };
  try {
    let done: Done;
    if (typeof handler !== "function") done = await runBatch(context, stage, { items, messages, handler });
    else if (way.plain !== undefined) done = await runPlain(context, stage, { items, messages, handler });
    else if (items.length > 1) done = await runEach(context, stage, { items, messages, handler });
    else {
      const item = items[0]!;
      const call = {
        handler,
        subject: messages[0]!,
        item,
        outbox: effects.open(0, idDigestOf(item)),
        turn: 0,
      };
      done = { ran: items, results: [await asCaller(item, () => callHandler(context, stage, call))] };
    }
    // The handler may have caught the error of the statement that was refused.
    if (stage.turns.broken) throw new OutOfTurn();
    if (effects.any()) await sendEffects(context, stage, done.ran);
    if (context.settings.keepResults) await sendResults(stage, done);
    if (done.ran.some(isIgnored)) done = withoutIgnored(done);
    const history = historyOf(context, "applied", done.ran);
    if (history !== undefined) statements.push(sent("history", tx.keepHistory(await history), undefined));
    return {
      ran: done.ran,
      results: done.results,
      statements,
      callbacks,
      startedAt,
      workMs: performance.now() - startedAt,
    };
  } catch (failure) {
    if (stage.turns.broken) {
      profile.note(obstacles.waits);
      throw new OutOfTurn();
    }
    // A statement that was sent before may be the real reason. After the first failure, all others fail too.
    const earlier = await firstFailed(statements);
    throw earlier === undefined || hasCode(earlier.failure, "25P02") ? failure : earlier;
  }
}

const needsDecision = ({ pending }: Item): boolean => pending?.needsDecision === true;

type Done = Pick<Ran, "ran" | "results">;

const isIgnored = ({ ignoring }: Item): boolean => ignoring === true;

/** A message that no handler took counts as one that did not run. So its claim is taken back, and its next attempt settles it as ignored. */
const withoutIgnored = ({ ran, results }: Done): Done => ({
  ran: ran.filter((item) => !isIgnored(item)),
  results: results.filter((_, at) => !isIgnored(ran[at]!)),
});

type Messages = Omit<Readable, "unreadable"> & { readonly handler: MessageHandler };

/** Runs handlers in a transaction that is shared unasked, up to the first that does more than return plain statements. */
async function runPlain(
  context: LaneContext,
  stage: Stage,
  { items, messages, handler }: Messages,
): Promise<Done> {
  const endsAt = performance.now() + context.settings.maxTransactionMs;
  const results: unknown[] = [];
  for (const [turn, item] of items.entries()) {
    if (turn % 8 === 7 && performance.now() > endsAt) break;
    const outbox = stage.effects.open(turn, idDigestOf(item));
    const call = { handler, subject: messages[turn]!, item, outbox, turn };
    const result = await asCaller(item, () => callHandler(context, stage, call));
    if (result === mustRunAlone) {
      outbox.drop(0, outbox.asked);
      break;
    }
    results.push(result);
  }
  return { ran: items.slice(0, results.length), results };
}

/**
 * Runs the handlers one after another, or several at the same time if they send their statements at once.
 * Two that read, compute and write in one transaction at the same time would lose an update, and no isolation
 * level notices. `Turns` keeps that from happening.
 */
async function runEach(
  context: LaneContext,
  stage: Stage,
  { items, messages, handler }: Messages,
): Promise<Done> {
  const { maxTransactionMs, lanes } = context.settings;
  const startedAt = performance.now();
  const ran: Item[] = [];
  const results: unknown[] = [];
  const run = (at: number): Promise<unknown> => {
    const item = items[at]!;
    const turn = ran.push(item) - 1;
    const outbox = stage.effects.open(turn, idDigestOf(item));
    return asCaller(item, () =>
      callHandler(context, stage, { handler, subject: messages[at]!, item, outbox, turn }),
    );
  };
  // Otherwise a lane would make many HTTP calls at a time where its user expects one.
  const parts = stage.profile.fits ? overlappingParts(items, lanes === 1) : items.map((_, at) => [at]);
  const keysWithCallbacks = new Set<string>();
  let callbacksSeen = 0;
  for (const [index, part] of parts.entries()) {
    // Handlers may become slower from one message to the next. The rest then runs in another transaction.
    const look = index > 0 && (part.length > 1 || index % 8 === 0);
    if (look && performance.now() - startedAt > maxTransactionMs) break;
    // The callbacks of a message run before the next handler of its key.
    for (; callbacksSeen < stage.callbacks.length; callbacksSeen++) {
      const key = keyOf(stage.callbacks[callbacksSeen]!.item!);
      if (key !== undefined) keysWithCallbacks.add(key);
    }
    if (callbacksSeen > 0 && part.some((at) => keysWithCallbacks.has(keyOf(items[at]!) ?? ""))) break;
    if (part.length === 1) results.push(await run(part[0]!));
    else results.push(...(await together(stage, ran.length, part.map(run))));
  }
  return { ran, results };
}

/**
 * Waits until handlers that run at the same time have settled. Throws the `Blame` of the one at fault.
 * `firstTurn`: the turn of the first one.
 */
async function together(
  { turns }: Stage,
  firstTurn: number,
  handlers: readonly Promise<unknown>[],
): Promise<readonly unknown[]> {
  try {
    return await Promise.all(handlers);
  } catch {
    await Promise.allSettled(handlers);
    // It may have recovered from its failure.
    if (turns.atFault !== undefined) await handlers[turns.atFault - firstTurn];
    // If several have failed, this rejects with the first in order.
    return Promise.all(handlers);
  }
}

async function runBatch(
  context: LaneContext,
  stage: Stage,
  { items, messages, handler }: Omit<Readable, "unreadable"> & { readonly handler: BatchHandler },
): Promise<Done> {
  await callHandler(context, stage, {
    handler: (list: typeof messages, given) => handler.handleBatch(list, given),
    subject: messages,
    item: items.length === 1 ? items[0] : undefined,
    items,
    outbox: stage.effects.open(0, undefined),
    turn: 0,
  });
  return { ran: items, results: messages.map(() => undefined) };
}

/** Finds the first statement that failed, or that changed another number of rows than expected. */
export async function firstFailed(statements: readonly SentStatement[]): Promise<Blame | undefined> {
  for (const { statement, answer, expected, atFault } of statements) {
    try {
      const failure = unexpectedRows(statement, expected, await answer);
      if (failure !== undefined) return new Blame(failure, itemOf(atFault));
    } catch (error) {
      return new Blame(error, itemOf(atFault));
    }
  }
  return undefined;
}

const itemOf = (atFault: SentStatement["atFault"]) => (typeof atFault === "function" ? atFault() : atFault);

/** What a transaction did with the messages that it claimed. */
export interface Work extends Ran {
  /** Messages to store behind their blocked key. */
  readonly behind: Batch;
  /** `ran` and `behind` together, in order. */
  readonly done: Batch;
  /** Messages whose payloads do not fit the consumer's schema. */
  readonly unreadable: readonly Unreadable[];
  /** Messages to try in the next transaction. */
  readonly left: Batch;
}

/**
 * Sorts out what became of the claimed messages. Nothing is stored behind a message that is left, so order is
 * kept.
 */
export function workOf({ open, behind }: Claimed, { unreadable }: Readable, ran: Ran): Work {
  if (ran.ran.length === open.length) return { ...ran, behind: [], done: open, unreadable, left: [] };
  const handled = new Set(ran.ran);
  const refused = new Set(unreadable.map(({ item }) => item));
  const stored: Item[] = [];
  const done: Item[] = [];
  const left: Item[] = [];
  let complete = true;
  for (const item of open) {
    if (handled.has(item)) done.push(item);
    else if (refused.has(item)) complete = false;
    else if (complete && behind.has(item)) {
      stored.push(item);
      done.push(item);
    } else {
      complete = false;
      left.push(item);
    }
  }
  return { ...ran, behind: stored, done, unreadable, left };
}
