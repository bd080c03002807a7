import { currentTask, isUndone, undoneError, type Task } from "../handler-task.ts";
import { onlyReads } from "../only-reads.ts";

/** Throws unless a statement only reads. A call that has no single text passes "". */
export type RefuseWrite = (text: string) => void;

const refuseWrite: RefuseWrite = (text) => {
  if (!onlyReads(text)) throw undoneError();
};

/** Whether a task goes on after its handler's end, although its nested transaction has not committed. */
export const isLateBranch = (task: Task | undefined): boolean =>
  task?.run.state !== "running" && isUndone(task);

/**
 * Decides where a call of a joined client goes, at the moment when it needs a connection. So it does not matter where its query was built.
 * A call that comes after its handler has ended waits for the commit, and rejects if there is none. `source`: see `OrmKind.sourceOf`.
 *
 * A timer that began in a rolled-back nested transaction looks like a late branch of it, whose writes must not commit. So it may only
 * read, and `outside` then gets a function that it must call with each statement.
 */
export function routeCall(
  source: object,
  inHandler: (task: Task) => unknown,
  outside: (refuseWrite?: RefuseWrite) => unknown,
): unknown {
  const task = currentTask();
  if (task === undefined) return outside();
  if (task.run.state === "rolled-back" && isUndone(task)) return Promise.reject(undoneError());
  if (isLateBranch(task)) return task.run.untilCommitted().then(() => outside(refuseWrite));
  if (task.run.state === "committed") return outside();
  if (task.run.state !== "running") return task.run.untilCommitted().then(() => outside());
  try {
    task.run.admit(source);
    return inHandler(task);
  } catch (error) {
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- the caller gets what its client threw, unchanged
    return Promise.reject(error);
  }
}
