import { closest, currentTask, isUndone, isWithin, type Task } from "../../orm/handler-task.ts";
import { leavesNoTrace } from "./ignoring.ts";

/** Something that a handler has done, and that a rollback can undo. Ticks give the order of events. */
export interface Write {
  /** An ORM sends a statement at once. The handler's `tx` may let it wait, so only its answer tells its place. */
  readonly kind: "orm" | "tx" | "effect" | "callback";
  readonly text: string;
  readonly task: Task | undefined;
  readonly sentAt: number;
  /** Whether its task was undone by then. */
  readonly isLate: boolean;
  answeredAt: number;
  /** It has failed without an SQL error. One call of Prisma can do that halfway, so it must still be undone with its transaction. */
  hasFailed?: boolean;
  undoneBy?: Rollback;
}

interface Rollback {
  /** The nested transaction in which it was sent. Missing for a savepoint that the handler's own code has written in SQL. */
  readonly owner: Task | undefined;
  readonly savepoint: Write;
  readonly statement: Write;
  /** For a savepoint that the handler has written in SQL: the tick up to which it drops callbacks. Later ones report an SQL error, and stay. */
  readonly dropsUntil: number | undefined;
}

/** How the database differs from what a handler's calls have reported. */
export type Mismatch = "lost" | "uncommitted" | "not-undone" | "unfinished";

/**
 * Compares what rollbacks have undone with what they should have undone. All tasks of a handler use one connection. So if task A makes a
 * savepoint, task B writes, and A rolls back, B's write is gone. And if A rolls back to B's savepoint, A's write stays.
 */
export class HandlerWrites {
  #tick = 0;
  #hasSavepoints = false;
  #hasFailedAfterLoss = false;
  #undoneAtLastError = 0;
  #abortedAt = 0;
  /** The writes that have succeeded, in the order of their answers. */
  readonly #kept: Write[] = [];
  readonly #undone: Write[] = [];
  readonly #rollbacks: Rollback[] = [];
  readonly #uncommitted: Task[] = [];

  /** Call it in the task that sends a statement, or asks for an effect or a callback. */
  sent(kind: Write["kind"], text = ""): Write {
    const task = currentTask();
    return { kind, text, task, sentAt: ++this.#tick, isLate: isUndone(task), answeredAt: Infinity };
  }

  get nextTick(): number {
    return this.#tick + 1;
  }

  succeeded(write: Write): void {
    // Writes before the first savepoint cannot be undone.
    if (!this.#hasSavepoints) return;
    write.answeredAt = ++this.#tick;
    // An extension of Prisma may hold an answer back until after a later rollback.
    for (
      let at = this.#rollbacks.length - 1;
      at >= 0 && this.#rollbacks[at]!.statement.sentAt > write.sentAt;
      at--
    )
      if (undoes(this.#rollbacks[at]!, write)) write.undoneBy = this.#rollbacks[at]!;
    (write.undoneBy === undefined ? this.#kept : this.#undone).push(write);
  }

  /** A statement has failed. The reason may be a write that is lost, so that loss counts even if its transaction now rolls back. */
  aborted(): void {
    this.#hasFailedAfterLoss ||= this.#undone.slice(this.#undoneAtLastError).some(isLostChange);
    this.#undoneAtLastError = this.#undone.length;
    this.#abortedAt = ++this.#tick;
  }

  /** Call it in the task that sends a text with commands for savepoints. */
  controls(): Write {
    this.#hasSavepoints = true;
    return this.sent("tx");
  }

  answered(statement: Write): void {
    statement.answeredAt = ++this.#tick;
  }

  /** A statement has rolled back to a savepoint. */
  rolledBack(statement: Write, savepoint: Write, name: string): void {
    const owner = closest(statement.task, hasSavepoint);
    const until = Math.min(statement.sentAt, this.#abortedAt || Infinity);
    const rollback = {
      owner,
      savepoint,
      statement,
      dropsUntil: owner?.savepoint === name ? undefined : until,
    };
    this.#abortedAt = 0;
    this.#rollbacks.push(rollback);
    const from = this.#kept.findLastIndex(({ answeredAt }) => answeredAt < savepoint.sentAt) + 1;
    for (const write of this.#kept.splice(from)) {
      if (undoes(rollback, write)) write.undoneBy = rollback;
      (write.undoneBy === undefined ? this.#kept : this.#undone).push(write);
    }
  }

  /** A nested transaction could not commit, and its caller may not know. Its writes are lost, unless a transaction around it rolls back. */
  commitFailed(task: Task): void {
    this.#uncommitted.push(task);
  }

  /** The first such transaction whose writes are lost. */
  get uncommitted(): Task | undefined {
    return this.#uncommitted.find((task) => this.#hasLostWrites(task));
  }

  #hasLostWrites(task: Task): boolean {
    if (task.hasCheckedCommit === true) return false;
    return this.#undone.some(
      (write) => isWithin(write.task, task) && changes(write) && !mustBeGone({ ...write, task: task.parent }),
    );
  }

  /** Call it when the handler has ended. */
  get mismatch(): Mismatch | undefined {
    if (this.#hasFailedAfterLoss || this.#undone.some(isLostChange)) return "lost";
    if (this.uncommitted !== undefined) return "uncommitted";
    if (this.#kept.some((write) => mustBeGone(write) && changes(write))) return "not-undone";
    return this.#kept.some(isUnfinished) ? "unfinished" : undefined;
  }

  /** Whether an effect or a callback was dropped that may have come from another branch. See `isBeside`. */
  get hasGuessed(): boolean {
    return this.#undone.some((write) => isBeside(write) && !mustBeGone(write));
  }
}

/** Whether a function that was given to `afterCommit` must be skipped. */
export const isSkipped = (callback: Write): boolean =>
  mustBeGone(callback) || isBeside(callback) || callback.undoneBy?.dropsUntil !== undefined;

const hasSavepoint = (task: Task): boolean => task.savepoint !== undefined;

/** Whether a transaction around a write has rolled back. After a rollback by hand, the later writes of that callback may stay. */
const mustBeGone = ({ task, sentAt, isLate }: Write): boolean =>
  isLate || !!closest(task, (one) => sentAt < (one.rolledBackAt ?? (one.isRolledBack ? Infinity : 0)));

const isUnfinished = (write: Write): boolean =>
  closest(write.task, (one) => one.isOpen && hasSavepoint(one)) !== undefined &&
  !mustBeGone(write) &&
  (write.kind === "callback" || changes(write));

const changes = ({ kind, text }: Write): boolean =>
  kind === "effect" || (kind !== "callback" && !leavesNoTrace(text));

function undoes(
  { owner, savepoint, statement, dropsUntil }: Rollback,
  { kind, task, sentAt, answeredAt }: Write,
): boolean {
  // An effect is dropped from the moment at which the savepoint is sent.
  if (kind === "effect") return savepoint.sentAt < sentAt && sentAt < statement.sentAt;
  if (kind === "callback" && dropsUntil !== undefined)
    return savepoint.sentAt < sentAt && sentAt < dropsUntil;
  if (kind === "callback")
    return task === owner?.usedFrom && savepoint.answeredAt < sentAt && sentAt < statement.sentAt;
  const isBefore = answeredAt < statement.answeredAt || (kind === "orm" && sentAt < statement.sentAt);
  return isBefore && savepoint.answeredAt < answeredAt;
}

/**
 * Whether an effect or a callback was requested while a transaction without a callback was open, by the code that uses that transaction.
 * It then counts as a part of it, because nothing tells that code from a branch beside it. For an effect, a joined client refuses to guess.
 */
function isBeside({ kind, task, sentAt, undoneBy }: Write): boolean {
  if (undoneBy?.owner?.usedFrom === undefined || task !== undoneBy.owner.usedFrom) return false;
  return (
    (kind === "callback" || (kind === "effect" && !undoneBy.owner.transaction)) &&
    undoneBy.savepoint.answeredAt < sentAt
  );
}

const isLostChange = (write: Write): boolean => write.hasFailed !== true && isLost(write) && changes(write);

function isLost(write: Write): boolean {
  const { owner } = write.undoneBy!;
  if (owner === undefined || write.task?.run !== owner.run) return false;
  return !isWithin(write.task, owner) && !mustBeGone(write) && !isBeside(write);
}
