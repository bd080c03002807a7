// All nested transactions of a handler use one connection. Each gets its own task, so that the inbox knows whose writes a rollback undoes.
import { isThenable } from "../util/is-thenable.ts";
import { currentTask, inSubtask } from "./handler-task.ts";
import { replaceMethod } from "./replace-method.ts";

/** The methods with which ORMs run a callback in a nested transaction. */
export const nestingMethods: ReadonlySet<string | symbol> = new Set([
  "transaction",
  "$transaction",
  "savepoint",
  "transactional",
]);

type Work = (db: object, ...rest: readonly unknown[]) => unknown;

/** Calls such a method with `args`. `inner` prepares the `db` that its callback gets. */
export function callNesting(
  call: (args: unknown[]) => unknown,
  args: unknown[],
  inner: (db: object) => object,
): unknown {
  const at = args.findIndex((arg) => typeof arg === "function");
  if (at < 0 || currentTask()?.run.state !== "running") return call(args);
  const work: Work = (db, ...rest) => (args[at] as Work)(inner(db), ...rest);
  return inSubtask(() => {
    const task = currentTask()!;
    const result = call(args.with(at, work));
    if (!(result instanceof Promise)) {
      // The result of Knex has methods of its own, so it must stay as it is.
      if (isThenable(result)) result.then(undefined, () => (task.isRolledBack = true));
      return result;
    }
    return result.catch((error: unknown) => {
      task.isRolledBack = true;
      throw error;
    });
  });
}

const followed = Symbol("gives nested transactions their tasks");

/** Makes the nesting methods of an object use `callNesting`. Returns that object. */
export function followNesting(db: object): object {
  if (followed in db) return db;
  Object.defineProperty(db, followed, { value: true });
  for (const name of nestingMethods)
    replaceMethod(db, name, (call, args) => callNesting(call, args, followNesting));
  return db;
}

/** Awaits lazy queries one after another, as Prisma's `$transaction([…])` does. */
export async function runInOrder(queries: readonly unknown[]): Promise<unknown[]> {
  if (queries.some((query) => Reflect.get(Object(query), Symbol.toStringTag) !== "PrismaPromise"))
    throw new TypeError("$transaction([…]) takes only queries of Prisma that have not been awaited.");
  const results: unknown[] = [];
  for (const query of queries) results.push(await query);
  return results;
}
