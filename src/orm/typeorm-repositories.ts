import { AsyncLocalStorage } from "node:async_hooks";
import { invalidOption } from "../errors.ts";
import { typeorm } from "./typeorm.ts";

interface Manager {
  readonly queryRunner?: unknown;
}

const storage: unique symbol = Symbol("the transaction of a handler");

/**
 * Makes an `around` for TypeORM. While a handler runs, the repositories and the manager of this `DataSource` work in the handler's
 * transaction, and `transaction(…)` makes a savepoint. Outside handlers they work as before.
 */
export function typeormRepositories(dataSource: {
  readonly manager: object;
}): (context: { readonly db: unknown }, next: () => Promise<unknown>) => Promise<unknown> {
  if (!typeorm.isOrm(dataSource)) throw invalidOption("typeormRepositories takes a DataSource of TypeORM.");
  const manager: { [storage]?: AsyncLocalStorage<{ runner: unknown }> } = dataSource.manager;
  const current = (manager[storage] ??= new AsyncLocalStorage());
  // Repositories ask their manager, which takes a connection from the pool unless it has a runner.
  Object.defineProperty(manager, "queryRunner", {
    get: () => current.getStore()?.runner,
    configurable: true,
  });
  return ({ db }, next) => {
    const runner = (db as Manager | undefined)?.queryRunner;
    if (runner === undefined)
      throw invalidOption("typeormRepositories needs the same DataSource as the option orm.");
    // Work that outlives its handler keeps the runner and fails. With a pool, a handler that timed out would go on writing.
    return current.run({ runner }, next);
  };
}
