// Code that gets no handler's context finds its handler here. Two copies of this package share these objects, and one may be the previous release.
import { InboxError } from "../errors.ts";
import { tasks, type HandlerWatch } from "./handler-scope.ts";
import type { Queries } from "./orm-kind.ts";

/** A statement that may write, and that a handler sends outside its transaction. */
export interface OutsideStatement {
  readonly text: string;
  /** Its pool or client. Missing for the consumer's own ORM. */
  readonly sender?: object;
  /** How its caller gets the answer. */
  readonly answer: "promise" | "callback" | "cursor" | "none";
  /** An error whose stack has the line that built it, if that is not the current call. */
  readonly trace?: unknown;
  /** Sends a read where the statement would go, and resolves with its first row. */
  readonly ask?: (sql: string) => Promise<object | undefined>;
  /** Whether to ask even if the answer is known. */
  readonly alwaysAsks?: boolean;
}

/** Takes note of what a handler does outside its transaction. */
export interface OutsideWatch {
  /** The handler asks a pool for a connection. Default: the pool of its ORM. */
  borrows(pool?: object): void;
  /**
   * The handler sends a statement with a callback on this client. For a COMMIT, call the result when its turn has come. If that
   * returns an error, roll back and answer with the error.
   */
  callsBack(text: string, client: object): (() => Error | undefined) | undefined;
  /** Whether a statement needs a verdict before it is sent. */
  suspects(text: string, sender: object | undefined): boolean;
  /** Rejects if the statement must not be sent. It looks at who awaits its promise, so give that only one listener. */
  judge(statement: OutsideStatement): Promise<void>;
}

/** One call of a handler, as joined clients and the importable `afterCommit` see it. */
export interface HandlerRun {
  /** `ended`: the handler has succeeded, and its transaction is still open. */
  readonly state: "running" | "ended" | "committed" | "rolled-back";
  /** The tenant of its message, or any tenant in its batch. */
  readonly tenant?: string;
  readonly tx: Queries & Pick<HandlerWatch, "isRefused" | "nextTick">;
  /** The transaction, if the ORM has opened it. */
  readonly ormTransaction: object | undefined;
  /** Missing once it has committed, and if the transaction is its caller's. */
  readonly outside?: OutsideWatch | undefined;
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

/**
 * What happens to the nested transaction of a task. Its callback is running between `enter` and `leave`. `undo` is a rollback that the
 * client sends. `fail` is an error that reaches the caller, even if that rollback was refused or went to another savepoint.
 */
type Event = "begin" | "enter" | "leave" | "undo" | "end" | "fail";

type State = "idle" | "open" | "in-callback" | "ended-by-hand" | "rolling-back" | "rolled-back";

/** An event that a state does not list changes nothing. */
const transitions: Record<State, Partial<Record<Event, State>>> = {
  // The task has no transaction yet, or its transaction has ended without a rollback.
  idle: { begin: "open", undo: "rolled-back" },
  // The client is beginning or ending the transaction.
  open: { enter: "in-callback", undo: "rolling-back", end: "idle", fail: "rolled-back" },
  // A rollback by hand counts only at `leave`, because the callback may go on writing. See `rolledBackAt`.
  "in-callback": { leave: "open", end: "ended-by-hand", fail: "rolled-back" },
  // The callback has committed or rolled back by itself, and is still running.
  "ended-by-hand": { begin: "in-callback", leave: "idle" },
  // From here on, all work of the task is undone, also the work of branches that go on.
  "rolling-back": { end: "rolled-back", fail: "rolled-back" },
  "rolled-back": {},
};

/** A handler's own code, or one of its nested transactions with all that this calls. Several tasks of a handler may run at the same time. */
export class Task {
  readonly run: HandlerRun;
  readonly parent: Task | undefined;
  #state: State;
  /** The name of the savepoint that is its transaction. */
  savepoint?: string;
  /** The tick at which its code rolled back by hand. The rest of its callback belongs to the transaction around it. */
  rolledBackAt?: number | undefined;
  /** For a transaction without a callback: the task that uses its object. */
  usedFrom?: Task | undefined;
  /** An error whose stack has the line at which its code called Knex's `commit()`. */
  commitCall?: Error;
  /** Whether its code has read Knex's `executionPromise` after calling `commit()`. */
  hasCheckedCommit?: boolean;
  /** The last transaction that `callNesting` has opened inside it. */
  lastNested?: { readonly task: Task; readonly ended: PromiseLike<void> };
  /** Set once a joined client has begun a transaction in it. */
  transaction?: { send(text: string): Promise<unknown> | undefined; readonly isOpen: boolean };
  /** Prisma's description of the handler's transaction, once a call has needed it. */
  prismaTransaction?: object | undefined;
  /** Resolves when the last transaction that a joined client has asked for inside it has ended. */
  lastChild?: Promise<void>;

  constructor(run: HandlerRun, parent?: Task, state: State = "idle") {
    this.run = run;
    this.parent = parent;
    this.#state = state;
  }

  /** Moves to the next state. Nothing else changes the state. */
  on(event: Event): void {
    // A failure undoes nothing if the transaction never got its savepoint, or has already rolled back by hand.
    const isOnlyEnd = event === "fail" && (this.savepoint === undefined || this.rolledBackAt !== undefined);
    this.#state = transitions[this.#state][isOnlyEnd ? "end" : event] ?? this.#state;
    if (event === "leave" && this.rolledBackAt !== undefined) this.on("undo");
  }

  get isOpen(): boolean {
    return this.#state === "open" || this.#state === "in-callback" || this.#state === "rolling-back";
  }

  get isInCallback(): boolean {
    return this.#state === "in-callback" || this.#state === "ended-by-hand";
  }

  get isRolledBack(): boolean {
    return this.#state === "rolling-back" || this.#state === "rolled-back";
  }
}

/** Returns the task that the current call belongs to. Its handler may have ended. */
export const currentTask = (): Task | undefined =>
  (tasks.unfollowed ?? tasks.storage.getStore()) as Task | undefined;

/** Returns the handler that the current call belongs to, unless the call has outlived it. */
export function runningHandler(): HandlerRun | undefined {
  const run = currentTask()?.run;
  return run?.state === "running" ? run : undefined;
}

/** Whether the current call belongs to a handler that has not committed. */
export const isInHandler = (): boolean => (currentTask()?.run.state ?? "committed") !== "committed";

/** Runs work, and whatever that calls or awaits, as part of a task. */
export const inTask = <T>(task: Task, work: () => T): T => tasks.storage.run(task, work);

/** Returns the innermost task for which a condition holds, from `task` outwards. */
export const closest = (task: Task | undefined, holds: (task: Task) => boolean): Task | undefined =>
  task === undefined || holds(task) ? task : closest(task.parent, holds);

/** Whether `task` is `outer`, or lies inside it. */
export const isWithin = (task: Task | undefined, outer: Task): boolean =>
  closest(task, (one) => one === outer) !== undefined;

/** Whether a nested transaction has undone the work of this task, or has outlived its handler and can no longer commit. */
export const isUndone = (task: Task | undefined): boolean =>
  closest(task, (one) => one.isRolledBack || (one.isOpen && one.run.state !== "running")) !== undefined;

/** The error for work of a task that is undone. */
export const undoneError = (): InboxError =>
  new InboxError(
    "transaction-sealed",
    "This nested transaction has been rolled back, so its branches cannot write any more. A call of an SQL function may count as a write. Start a timer with detached.",
  );

/** Runs a call on the object of a nested transaction. A transaction without a callback is used from outside its task. */
export function asPartOf<T>(task: Task | undefined, call: () => T): T {
  const caller = currentTask();
  if (task === undefined || isWithin(caller, task)) return call();
  task.usedFrom = caller;
  return inTask(task, call);
}
