import { currentTask, isUndone, undoneError, type Task } from "../handler-task.ts";

/**
 * Decides where a call of a joined client goes, at the moment when it needs a connection. So it does not matter where its query was built.
 * A call that comes after its handler has ended waits for the commit, and rejects if there is none. `source`: see `OrmKind.sourceOf`.
 */
export function routeCall(
  source: object,
  inHandler: (task: Task) => unknown,
  outside: () => unknown,
): unknown {
  const task = currentTask();
  if (task === undefined) return outside();
  if (task.run.state !== "running" && isUndone(task)) return Promise.reject(undoneError());
  if (task.run.state === "committed") return outside();
  if (task.run.state !== "running") return task.run.untilCommitted().then(outside);
  try {
    task.run.admit(source);
    return inHandler(task);
  } catch (error) {
    // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- the caller gets what its client threw, unchanged
    return Promise.reject(error);
  }
}
