import { AsyncLocalStorage } from "node:async_hooks";

/** Takes the answer to a statement: no argument, or its error. */
export type Answered = (error?: unknown) => void;

/** A handler's `tx`, which is told what the handler does through its ORM. */
export interface HandlerWatch {
  /** Whether the handler has ended. */
  readonly ended: boolean;
  /** Whether it has ended, and its message fails because the inbox has refused one of its calls. */
  readonly isRefused?: boolean;
  /** A tick after all that the handler has done so far. Ticks give the order of its writes and rollbacks. */
  readonly nextTick?: number;
  /** The transaction, if the ORM opened it. */
  readonly db?: object | undefined;
  /** Called when the handler uses its `db`. */
  touches(): void;
  /** Called before the ORM sends a statement in the handler's transaction. Throws if it must not. May ask for the answer. */
  sends(text: string): Answered | void;
  /** Called when the handler uses the ORM outside its transaction. */
  strays(): void;
}

interface Scope {
  readonly orm: object | undefined;
  readonly tx: HandlerWatch | undefined;
  /** The `KeyTurn` of the handler, the `CallbackScope` of a callback, or a `NestedCall`. */
  readonly turn: object | undefined;
  /** The `WorkWatch` of the handler. */
  readonly watch: object | undefined;
  /** The `Task` of the handler. */
  readonly task: object | undefined;
}

/** The only storage on a message's path. */
const scope = new AsyncLocalStorage<Scope>();

const noHandler: Scope = {
  orm: undefined,
  tx: undefined,
  turn: undefined,
  watch: undefined,
  task: undefined,
};

/** Where the tasks of handlers are found. See handler-task.ts. */
interface Tasks {
  readonly storage: Omit<WatchStorage<object | undefined>, "disable">;
  /** Whether the program uses joined clients or the importable `afterCommit`. Every handler is followed then. */
  areWanted: boolean;
  /** The task of a handler that is not followed, during its first, synchronous part. */
  unfollowed: object | undefined;
  /** How many such handlers are past that part. */
  outOfSight: number;
}

/** One for the process. A bundler or a hot reload may give a client's module and its consumer two copies of this package. */
export const tasks: Tasks = ((globalThis as Record<symbol, Tasks | undefined>)[
  Symbol.for("transactional-inbox.tasks")
] ??= {
  storage: {
    run(task, work) {
      const { orm, tx, turn, watch } = scope.getStore() ?? noHandler;
      return scope.run({ orm, tx, turn, watch, task }, work);
    },
    getStore: () => scope.getStore()?.task,
  },
  areWanted: false,
  unfollowed: undefined,
  outOfSight: 0,
});

/** From now on, each handler is followed through its `await`s, and so is the work that it leaves behind. */
export const followHandlers = (): void => void (tasks.areWanted = true);

/** Runs work that has nothing to do with its caller's handler or keys. */
export function outsideScope<T>(work: () => T): T {
  const { unfollowed } = tasks;
  tasks.unfollowed = undefined;
  try {
    return scope.run(noHandler, () => tasks.storage.run(undefined, work));
  } finally {
    tasks.unfollowed = unfollowed;
  }
}

/** Runs a handler. Whatever it calls or awaits belongs to it. */
export function inHandler<T>(orm: object, tx: HandlerWatch, handler: () => T): T {
  const caller = scope.getStore();
  return scope.run({ orm, tx, turn: caller?.turn, watch: caller?.watch, task: caller?.task }, handler);
}

/** Runs work of the inbox, which may have been called by a handler. */
export function outsideHandlers<T>(work: () => T): T {
  if (tasks.storage.getStore() !== undefined)
    return tasks.storage.run(undefined, () => outsideHandlers(work));
  const caller = scope.getStore();
  if (caller?.tx === undefined) return work();
  return scope.run({ ...noHandler, turn: caller.turn, watch: caller.watch }, work);
}

/** The handler that the current call belongs to, if it has this ORM. */
export const callingHandler = (orm: object): HandlerWatch | undefined => {
  const caller = scope.getStore();
  return caller?.orm === orm ? caller.tx : undefined;
};

/** Runs work that has the keys of a turn. */
export function inTurn<T>(turn: object | undefined, work: () => T): T {
  const caller = scope.getStore();
  if (turn === caller?.turn) return work();
  return scope.run(
    { orm: caller?.orm, tx: caller?.tx, turn, watch: caller?.watch, task: caller?.task },
    work,
  );
}

/** The turn that the current call belongs to. */
export const callingTurn = (): object | undefined => scope.getStore()?.turn;

/** The methods of an `AsyncLocalStorage` that watches use. */
export interface WatchStorage<Watch> {
  run<T>(watch: Watch, work: () => T): T;
  getStore(): Watch | undefined;
  /** Does nothing. 0.12.0 calls it if both releases are loaded in one process. */
  disable(): void;
}

/** Keeps the watch of a handler in this storage. A second `AsyncLocalStorage` would make each `run` copy one more entry. */
export function watchStorage<Watch extends object>(): WatchStorage<Watch> {
  return {
    run(watch, work) {
      const caller = scope.getStore();
      return scope.run(
        { orm: caller?.orm, tx: caller?.tx, turn: caller?.turn, watch, task: caller?.task },
        work,
      );
    },
    getStore: () => scope.getStore()?.watch as Watch | undefined,
    disable() {},
  };
}
