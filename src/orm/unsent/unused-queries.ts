// Most ORMs send a query only when someone awaits or executes it. So a handler can build a write, and end without having run it.
import { stackTrace } from "../../util/call-place.ts";
import { currentTask, isUndone, type HandlerRun, type Task } from "../handler-task.ts";

/** A query that a handler has built. */
export interface BuiltQuery {
  /** Asked if the handler ends without having used it. Many builders change in place, so an earlier answer could be wrong. */
  readonly isUnsentWrite: () => boolean;
  /** Its handler's queries that nobody has used so far. */
  readonly unused: Set<BuiltQuery>;
  readonly task: Task;
  /** Where it was built. See `traceQueries`. */
  readonly trace: Error | undefined;
}

interface Queries {
  readonly unused: Set<BuiltQuery>;
  readonly areTraced: boolean;
}

/** A run has its queries under this key. The command and a handler's module may load two copies of this package. */
const queries = Symbol.for("transactional-inbox.built-queries");

type Run = HandlerRun & { [queries]?: Queries };

/** Notes where a handler builds each of its queries. That takes microseconds each time. Call it before the handler. */
export const traceQueries = (run: Run): void => void (run[queries] = { unused: new Set(), areTraced: true });

/** Notes a query of the running handler. Returns `undefined` outside a handler. */
export function noteQuery(isUnsentWrite: () => boolean): BuiltQuery | undefined {
  const task = currentTask();
  if (task?.run.state !== "running") return undefined;
  const { unused, areTraced } = ((task.run as Run)[queries] ??= { unused: new Set(), areTraced: false });
  const query = { isUnsentWrite, unused, task, trace: areTraced ? stackTrace() : undefined };
  unused.add(query);
  return query;
}

/** Notes that a query has been sent or compiled, or has become a part of another query. Returns whether it was unused before. */
export const noteUse = (query: BuiltQuery | undefined): boolean => query?.unused.delete(query) === true;

/** Finds a write that a handler has left unused. In a nested transaction that has rolled back, an error may have come before its turn. */
export function unsentWriteOf(run: Run): BuiltQuery | undefined {
  const unused = run[queries]?.unused;
  if (!unused?.size) return undefined;
  const all = [...unused];
  const found = all.find(({ task, isUnsentWrite }) => !isUndone(task) && isUnsentWrite());
  // Asking a builder may compile it, which must not count as its use.
  for (const query of all) unused.add(query);
  return found;
}
