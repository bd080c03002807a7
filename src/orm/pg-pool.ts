import { hasMethods, hasSettings, type OrmKind } from "./orm-kind.ts";
import { pgClientOn, type PgClientLike } from "./pg-client-on.ts";
import { replaceMethod } from "./replace-method.ts";

interface Pool {
  readonly options?: object;
  listenerCount?(event: string): number;
}

/** The pool, if it gives its clients settings of their own. */
export function ifConfigured(pool: Pool): object | undefined {
  const hasHooks = ["connect", "acquire", "release"].some((event) => (pool.listenerCount?.(event) ?? 0) > 0);
  return pgPool.isOrm(pool) && (hasHooks || hasSettings(pool.options)) ? pool : undefined;
}

/** A pool of `pg`, for libraries that take one of its clients. */
export const pgPool: OrmKind<object, PgClientLike> = {
  name: "pg",
  isOrm: (given) => hasMethods(given, "connect", "query", "on") && "totalCount" in given,
  // The store knows the clients of its own drivers.
  isTransaction: () => false,
  connectionOf: (client) => client,
  driverOf: () => "pg",
  on: (_pool, tx, work) => work(pgClientOn(tx)),
  configured: ifConfigured,
  // Not `connect`, which the inbox calls too.
  watch: (pool, { borrows }) => replaceMethod(pool, "query", (call, args) => (borrows(), call(args))),
  transaction: () => Promise.reject(new Error("The inbox opens the transactions of pg.")),
};
