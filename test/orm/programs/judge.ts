// Compares what the database holds after a program with what the program's calls have reported.
import type { Call, Trace } from "./interpret.ts";

export interface Finding {
  /** For example `row-lost`. */
  readonly kind: string;
  /** Set if a guide documents it. */
  readonly limit?: string | undefined;
}

export interface Stored {
  /** Each row, with the id of the transaction that wrote it. */
  readonly rows: ReadonlyMap<string, string>;
  /** Missing for a program that has run without the inbox. */
  readonly effects?: ReadonlySet<string>;
  /** The id of the transaction that stored the message's id. */
  readonly claim?: string | undefined;
}

const thingOf = ({ kind }: Call): string =>
  kind === "send" ? "effect" : kind === "afterCommit" ? "callback" : "row";

const besideManual = "an effect or callback beside a transaction without a callback";

const overlap = (one: Call, other: Call): boolean =>
  one.began < (other.ended ?? Infinity) && other.began < (one.ended ?? Infinity);

function limitOfLoss(call: Call, { calls }: Trace): string | undefined {
  const isRolledBackBeside = (other: Call): boolean =>
    other.kind === "manual" && other.ok === false && overlap(call, other);
  return thingOf(call) !== "row" && calls.some(isRolledBackBeside) ? besideManual : undefined;
}

function limitOfSurvival(call: Call, undoer: Call, { calls, endedAt }: Trace): string | undefined {
  const isUnseen = call.began > undoer.bodyEnded! || undoer.bodyEnded! > endedAt!;
  if (undoer.kind === "manual" && thingOf(call) !== "row" && isUnseen) return besideManual;
  const isEarlierSqlError = (other: Call): boolean =>
    other.kind === "duplicate" && other.began < call.began && other.ended! > call.within[0]!.began;
  return call.kind === "send" && calls.some(isEarlierSqlError) ? "an effect after an SQL error" : undefined;
}

/** A transaction that begins after the commit is the client's own, and has nothing to do with the handler. */
const isInLaterTransaction = ({ within }: Call, { endedAt }: Trace): boolean =>
  within.length > 0 && within[0]!.began > endedAt!;

/** Judges one row, effect or callback of the run that was committed. */
function judgeThing(call: Call, trace: Trace, exists: boolean): Finding | undefined {
  const thing = thingOf(call);
  if (isInLaterTransaction(call, trace)) return undefined;
  const undoer = call.within.findLast(({ ok }) => ok === false);
  const outlives = (call.ended ?? Infinity) > trace.endedAt!;
  if (undoer !== undefined)
    return exists
      ? { kind: `${thing}-survives-rollback`, limit: limitOfSurvival(call, undoer, trace) }
      : undefined;
  // An entity that is only persisted after the last flush was never sent.
  if (call.ok && !exists && !(call.kind === "persist" && outlives))
    return { kind: `${thing}-lost`, limit: limitOfLoss(call, trace) };
  const limit = call.kind === "halfway" ? "a nested write of Prisma that fails halfway" : undefined;
  return call.ok === false && exists && !outlives ? { kind: `${thing}-of-failed-call`, limit } : undefined;
}

export const droppedFlush = "MikroORM never settles a flush that waits for one that fails";

/** Whether each call that hangs is such a flush, has a hanging call inside it, or is a transaction that waits for an earlier one. */
function hangsOnFlush({ calls }: Trace): boolean {
  const open = calls.filter(({ ended }) => ended === undefined);
  const isTransaction = ({ kind }: Call): boolean => kind === "transaction";
  const isDropped = (call: Call): boolean =>
    call.isFlushDropped?.() === true && (!isTransaction(call) || call.bodyEnded !== undefined);
  const waitsForTurn = (call: Call): boolean =>
    isTransaction(call) &&
    call.isFlushDropped === undefined &&
    open.some((other) => isTransaction(other) && other.began < call.began && !call.within.includes(other));
  return (
    open.some(isDropped) &&
    open.every(
      (call) => isDropped(call) || open.some(({ within }) => within.includes(call)) || waitsForTurn(call),
    )
  );
}

/** A note needs no transaction, so it must be written after its handler has failed. */
const judgeNote = (call: Call, counts: boolean, rows: Stored["rows"]): Finding | undefined =>
  counts || rows.has(call.names[0]!) ? undefined : { kind: "note-lost" };

/** `traces` has one entry for each run of the handler. Only the last run of an applied message may leave anything. */
export function judge(
  traces: readonly Trace[],
  isApplied: boolean,
  { rows, effects, claim }: Stored,
): Finding[] {
  const findings: (Finding | undefined)[] = [];
  for (const trace of traces) {
    const counts = isApplied && trace === traces.at(-1);
    if (trace.open > 0)
      findings.push({ kind: "hangs", limit: hangsOnFlush(trace) ? droppedFlush : undefined });
    if (new Set(trace.callbacks).size < trace.callbacks.length) findings.push({ kind: "callback-twice" });
    for (const call of trace.calls) {
      const thing = thingOf(call);
      if (thing !== "row" && effects === undefined) continue;
      if (call.kind === "note") {
        findings.push(judgeNote(call, counts, rows));
        continue;
      }
      if (counts && call.isInTimer && call.kind === "read" && call.ok === false)
        findings.push({ kind: "read-after-commit-fails" });
      for (const name of call.names) {
        const exists = rows.has(name) || effects?.has(name) === true || trace.callbacks.includes(name);
        if (counts) findings.push(judgeThing(call, trace, exists));
        else if (exists) findings.push({ kind: `${thing}-survives-message` });
        if (counts && claim && rows.has(name) && call.ended! < trace.endedAt! && rows.get(name) !== claim)
          findings.push({ kind: "row-in-other-transaction" });
      }
      const isJudged = counts && call.within.every(({ ok }) => ok) && !isInLaterTransaction(call, trace);
      if (isJudged && call.missed && rows.has(call.missed.names[0]!))
        findings.push({ kind: "read-misses-own-write" });
    }
  }
  return findings.filter((finding) => finding !== undefined);
}
