// Code that gets no handler's context finds its handler here. Two copies of this package share these objects, so only add to their members.
import { tasks } from "./handler-scope.ts";
import type { Queries } from "./orm-kind.ts";

/** One call of a handler, as joined clients and the importable `afterCommit` see it. */
export interface HandlerRun {
  /** `ended`: the handler has succeeded, and its transaction is still open. */
  readonly state: "running" | "ended" | "committed" | "rolled-back";
  readonly tx: Queries;
  /** The transaction, if the ORM has opened it. */
  readonly ormTransaction: object | undefined;
  /** How many transactions of joined clients have begun in it, and have not ended. */
  openTransactions: number;
  /** Throws unless the consumer's `orm` has this source. See `OrmKind.sourceOf`. */
  admit(source: object): void;
  /** Fails the message, even if the handler catches the returned error. */
  refuse(reason: string): Error;
  afterCommit(callback: () => unknown): void;
  /** Resolves after the commit. Rejects with `transaction-sealed` if there is none. */
  untilCommitted(): Promise<void>;
  /** Runs work that does not belong to the handler. */
  detach<T>(work: () => T): T;
}

/** A handler's own code, or one of its nested transactions with all that this calls. Several tasks of a handler may run at the same time. */
export interface Task {
  readonly run: HandlerRun;
  readonly parent?: Task;
  isRolledBack?: boolean;
  /** Set once a joined client has begun a transaction in it. */
  transaction?: { send(text: string): Promise<unknown> | undefined; readonly isOpen: boolean };
  /** Prisma's description of the handler's transaction, once a call has needed it. */
  prismaTransaction?: object | undefined;
  /** The calls of a joined Prisma client in its transaction. */
  calls?: unknown[];
  /** Resolves when the last transaction that a joined client has asked for inside it has ended. */
  lastChild?: Promise<void>;
}

/** Returns the task that the current call belongs to. Its handler may have ended. */
export const currentTask = (): Task | undefined =>
  (tasks.unfollowed ?? tasks.storage.getStore()) as Task | undefined;

/** Whether the current call belongs to a handler that has not committed. */
export const isInHandler = (): boolean => (currentTask()?.run.state ?? "committed") !== "committed";

/** Runs work, and whatever that calls or awaits, as part of a task. */
export const inTask = <T>(task: Task, work: () => T): T => tasks.storage.run(task, work);

/** Runs work as a new task inside the current one, if a handler is running. */
export function inSubtask<T>(work: () => T): T {
  const parent = currentTask();
  return parent?.run.state === "running" ? inTask({ run: parent.run, parent }, work) : work();
}

/** Whether `task` is `outer`, or lies inside it. */
export const isWithin = (task: Task | undefined, outer: Task): boolean =>
  task !== undefined && (task === outer || isWithin(task.parent, outer));

/** Whether a nested transaction has undone the work of this task. */
export const isUndone = (task: Task | undefined): boolean =>
  task !== undefined && (task.isRolledBack === true || isUndone(task.parent));
