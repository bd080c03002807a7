// Code that gets no handler's context finds its handler here. Two copies of this package share these objects, so only add to their members.
import { InboxError } from "../errors.ts";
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
  /** Whether it is a nested transaction that has not ended. */
  isOpen?: boolean;
  /** The name of the savepoint that is its transaction. */
  savepoint?: string;
  isInCallback?: boolean;
  /** Whether its transaction has failed. All its work is then undone, also the work of branches that go on. */
  isRolledBack?: boolean;
  /** The tick at which its code rolled back by hand. The rest of its callback belongs to the transaction around it. */
  rolledBackAt?: number | undefined;
  /** For a transaction without a callback: the task that uses its object. */
  usedFrom?: Task | undefined;
  /** The last transaction that `callNesting` has opened inside it. */
  lastNested?: { readonly task: Task; readonly ended: PromiseLike<void> };
  /** Set once a joined client has begun a transaction in it. */
  transaction?: { send(text: string): Promise<unknown> | undefined; readonly isOpen: boolean };
  /** Prisma's description of the handler's transaction, once a call has needed it. */
  prismaTransaction?: object | undefined;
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

/** Whether `task` is `outer`, or lies inside it. */
export const isWithin = (task: Task | undefined, outer: Task): boolean =>
  task !== undefined && (task === outer || isWithin(task.parent, outer));

/** Whether a nested transaction has undone the work of this task, or has outlived its handler and can no longer commit. */
export const isUndone = (task: Task | undefined): boolean =>
  task !== undefined &&
  (task.isRolledBack === true ||
    (task.isOpen === true && task.run.state !== "running") ||
    isUndone(task.parent));

/** The error for work of a task that is undone. */
export const undoneError = (): InboxError =>
  new InboxError(
    "transaction-sealed",
    "This nested transaction has been rolled back, so its branches cannot write any more.",
  );

/** Runs a call on the object of a nested transaction. A transaction without a callback is used from outside its task. */
export function asPartOf<T>(task: Task | undefined, call: () => T): T {
  const caller = currentTask();
  if (task === undefined || isWithin(caller, task)) return call();
  task.usedFrom = caller;
  return inTask(task, call);
}
