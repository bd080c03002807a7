import { currentTask, inTask, Task } from "./handler-task.ts";
import { followNesting, type Nesting } from "./nesting.ts";
import {
  callBefore,
  demandOf,
  hasMethods,
  missingIn,
  type DbWork,
  type OrmKind,
  type PgCounts,
} from "./orm-kind.ts";
import { replaceMethod } from "./replace-method.ts";

interface QueryRunner {
  readonly broadcaster: object;
  readonly isReleased: boolean;
  readonly isTransactionActive: boolean;
  readonly transactionDepth: number;
  /** Resolves with the client of `pg`. */
  connect(): Promise<{ query(text: string, values?: readonly unknown[]): Promise<unknown> }>;
}

interface EntityManager {
  readonly queryRunner?: QueryRunner | undefined;
}

interface Pool extends PgCounts {
  readonly options: { readonly max: number };
}

interface DataSource {
  readonly manager: EntityManager;
  readonly driver: { readonly master?: Pool; createQueryRunner(mode: "master"): QueryRunner };
  transaction(work: DbWork<EntityManager>): Promise<void>;
}

/** TypeORM names a savepoint by a depth that it counts only after the answer. */
const nesting: Nesting = { collidesWith: (sibling) => !sibling.isInCallback };

/** What a subscriber writes after a rollback belongs to the transaction around it. */
function afterRollback(call: (args: unknown[]) => unknown, args: unknown[]): unknown {
  const task = args[0] === "AfterTransactionRollback" ? currentTask() : undefined;
  return task?.isRolledBack === true ? inTask(new Task(task.run, task.parent), () => call(args)) : call(args);
}

/** TypeORM: `dataSource.transaction((manager) => …)`. */
export const typeorm: OrmKind<DataSource, EntityManager> = {
  name: "TypeORM",
  isOrm: (given) => hasMethods(given, "createQueryRunner", "transaction"),
  isTransaction: (given) => hasMethods(given, "getRepository", "transaction", "save"),
  connectionOf({ queryRunner: runner }) {
    if (runner === undefined || runner.isReleased || !runner.isTransactionActive) return undefined;
    return {
      query: async (text: string, values?: readonly unknown[]) =>
        (await runner.connect()).query(text, values),
    };
  },
  watch(source, calls) {
    followNesting(source.manager, nesting);
    callBefore(source, "createQueryRunner", calls.borrows);
  },
  lacks: ({ driver }) => missingIn(driver.createQueryRunner("master"), "query", "transactionDepth"),
  forHandler(manager) {
    replaceMethod(manager.queryRunner!.broadcaster, "broadcast", afterRollback);
    return followNesting(manager, nesting);
  },
  poolOf: ({ driver }) => driver.master,
  poolUse: ({ driver: { master: pool } }) => pool && { max: pool.options.max, demand: demandOf(pool) },
  senderOf: async ({ queryRunner }) => [await queryRunner!.connect(), "query"],
  isNested: ({ queryRunner }) => queryRunner!.transactionDepth > 1,
  transaction: (source, work) => source.transaction(work),
};
