import { callNesting } from "../nesting.ts";

/** Calls `$transaction` of a handler's `db`. Prisma would run the array form outside the handler's transaction, and refuses any overlap. */
export function nestPrisma(
  call: (args: unknown[]) => unknown,
  args: unknown[],
  inner: (db: object) => object,
): unknown {
  const [work] = args;
  const withCallback = Array.isArray(work) ? args.with(0, () => runInOrder(work)) : args;
  return callNesting(call, withCallback, { inner, collidesWith: () => true });
}

/** Awaits lazy queries one after another, as Prisma's `$transaction([…])` does. */
export async function runInOrder(queries: readonly unknown[]): Promise<unknown[]> {
  if (queries.some((query) => Reflect.get(Object(query), Symbol.toStringTag) !== "PrismaPromise"))
    throw new TypeError("$transaction([…]) takes only queries of Prisma that have not been awaited.");
  const results: unknown[] = [];
  for (const query of queries) results.push(await query);
  return results;
}
