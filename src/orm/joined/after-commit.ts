import { ignore, InboxError } from "../../errors.ts";
import { isThenable } from "../../util/is-thenable.ts";
import { followHandlers, tasks } from "../handler-scope.ts";
import { currentTask, isUndone } from "../handler-task.ts";

const callerUnknown =
  'afterCommit cannot tell whether a handler has called it, so its function was not called. Import it from "transactional-inbox/joined".';

/**
 * In a handler, calls a function after the commit, and never after a rollback. The promise then resolves at once. Outside a handler, it
 * calls the function now, and the promise settles with it. A crash can skip the function, so use the outbox for anything that must happen.
 * The rollback of a nested transaction also drops the functions that were given inside it.
 */
export function afterCommit(callback: () => unknown): Promise<void> {
  checkFunction("afterCommit", callback);
  followHandlers();
  const task = currentTask();
  if (task === undefined && tasks.outOfSight > 0) throw new InboxError("interrupted", callerUnknown);
  if (task === undefined) return Promise.resolve(callback()).then(ignore);
  const { run } = task;
  if (run.state !== "running" && isUndone(task)) return Promise.resolve();
  if (run.state === "committed") return Promise.resolve(callback()).then(ignore);
  run.afterCommit(callback);
  return Promise.resolve();
}

/**
 * Runs a function as if no handler had called it, and returns its result. Joined clients use their own connections in it and in all
 * that it starts, and it may write through any pool. Use it for work that outlives a handler, such as a timer. Its writes are not rolled back with the handler's.
 *
 * @remarks
 * Without it, a timer belongs to the handler that starts it. If that handler rolls back, all later queries of the timer throw. If only its
 * nested transaction rolls back, the timer can still read, but its writes and transactions throw.
 */
export function detached<Result>(work: () => PromiseLike<Result>): Promise<Result>;
export function detached<Result>(work: () => Result): Result;
export function detached(work: () => unknown): unknown {
  checkFunction("detached", work);
  // A lazy query is sent by its `then`, so that must be called here, and not by the handler.
  const start = (): unknown => {
    const result = work();
    return isThenable(result) ? Promise.resolve(result) : result;
  };
  const task = currentTask();
  return task === undefined ? start() : task.run.detach(start);
}

function checkFunction(name: string, given: unknown): void {
  if (typeof given !== "function")
    throw new InboxError("invalid-handler", `${name} takes a function: ${name}(() => notify()).`);
}
