// All nested transactions of a handler use one connection. Each gets its own task, so that the inbox knows whose writes a rollback undoes.
import { ignore } from "../errors.ts";
import { isThenable } from "../util/is-thenable.ts";
import { currentTask, inTask, isUndone, Task, undoneError } from "./handler-task.ts";
import { replaceMethod } from "./replace-method.ts";

/** The methods with which ORMs run a callback in a nested transaction. */
export const nestingMethods: ReadonlySet<string | symbol> = new Set([
  "transaction",
  "$transaction",
  "savepoint",
]);

/** How the nested transactions of one client differ. */
export interface Nesting {
  /** Prepares the `db` that a callback gets. */
  readonly inner?: (db: object, task: Task) => object;
  /** Whether the client would fail if a transaction began beside this open one. The new transaction then waits for its end. */
  readonly collidesWith?: ((sibling: Task) => boolean) | undefined;
}

type Work = (db: object, ...rest: readonly unknown[]) => unknown;

/** Calls a method that opens a nested transaction around a callback, which is one of `args`. */
export function callNesting(call: (args: unknown[]) => unknown, args: unknown[], nesting: Nesting): unknown {
  const at = args.findIndex((arg) => typeof arg === "function");
  const parent = currentTask();
  if (at < 0 || parent?.run.state !== "running") return call(args);
  const task = new Task(parent.run, parent, "open");
  const work: Work = (db, ...rest) =>
    inCallback(task, () => (args[at] as Work)(nesting.inner?.(db, task) ?? db, ...rest));
  const begin = (): unknown =>
    isUndone(parent) ? Promise.reject(undoneError()) : inTask(task, () => call(args.with(at, work)));
  // Nothing guards the ORM after the handler's end, so a transaction of a global client would then commit by itself.
  const beginInTurn = ({ run }: Task): unknown =>
    run.state === "running" && run.tx.isRefused !== true ? begin() : run.untilCommitted().then(begin);
  const sibling = parent.lastNested;
  const waits = sibling?.task.isOpen === true && nesting.collidesWith?.(sibling.task) === true;
  const result = waits ? sibling.ended.then(() => beginInTurn(task)) : begin();
  if (!isThenable(result)) return result;
  const { promise: ended, resolve } = Promise.withResolvers<void>();
  parent.lastNested = { task, ended };
  const told = whenSettled(result, (event) => (task.on(event), resolve()));
  // Knex's result has methods of its own.
  if (result instanceof Promise) return told;
  told.then(ignore, ignore);
  return result;
}

/** Tells how a promise has settled, and settles as it did. A second listener would hide that a handler awaits a write inside it. */
const whenSettled = (
  promise: PromiseLike<unknown>,
  tell: (event: "end" | "fail") => void,
): PromiseLike<unknown> =>
  promise.then(
    (value) => (tell("end"), value),
    (error: unknown) => {
      tell("fail");
      throw error;
    },
  );

/** Notes for how long a callback runs. One of Knex may return nothing, and end its transaction later by hand. */
function inCallback(task: Task, callback: () => unknown): unknown {
  const returned = callback();
  // A subclass may be a lazy query, which `then` would send.
  const isPending = returned instanceof Promise && returned.constructor === Promise;
  if (isPending || returned === undefined) task.on("enter");
  return isPending ? whenSettled(returned, () => task.on("leave")) : returned;
}

const followed = Symbol("gives nested transactions their tasks");

/** Makes the nesting methods of an object use `callNesting`, and those of the objects that its callbacks get. Returns that object. */
export function followNesting(db: object, nesting: Nesting = {}): object {
  if (followed in db) return db;
  Object.defineProperty(db, followed, { value: true });
  const inner = (given: object): object => followNesting(given, nesting);
  for (const name of nestingMethods)
    replaceMethod(db, name, (call, args) => callNesting(call, args, { inner, ...nesting }));
  return db;
}
