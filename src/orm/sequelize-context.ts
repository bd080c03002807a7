// With `useCLS`, all instances of Sequelize in a process find their transaction in one namespace.
import { callingHandler } from "./handler-scope.ts";
import { currentTask } from "./handler-task.ts";
import { replaceMethod } from "./replace-method.ts";

interface Transaction {
  readonly parent?: Transaction | undefined;
  readonly finished?: string;
}

interface Namespace {
  get(name: "transaction"): Transaction | null | undefined;
}

interface Sequelize {
  readonly Sequelize: { readonly prototype: object; readonly Model: { readonly sequelize?: object } };
}

const keeps = Symbol("keeps the transaction of a handler that was rolled back");

const outermost = (transaction: Transaction | null | undefined): Transaction | null | undefined =>
  transaction?.parent === undefined ? transaction : outermost(transaction.parent);

/** Returns the transaction of the calling handler, if that handler has failed. */
function failedTransaction(db: object): Transaction | undefined {
  const own = callingHandler(db)?.db as Transaction | undefined;
  return own?.finished === "rollback" || currentTask()?.run.state === "rolled-back" ? own : undefined;
}

/**
 * At a rollback, Sequelize takes the transaction out of the namespace. A handler that goes on would then write through the pool. So it
 * keeps its transaction, and Sequelize refuses the call. Other instances, such as that of an error log, run outside that transaction.
 */
export function keepContext(db: object): void {
  const namespace = (db.constructor as { readonly _cls?: Namespace })._cls;
  if (namespace === undefined || Reflect.get(db, keeps) === namespace) return;
  Reflect.set(db, keeps, namespace);
  replaceMethod(namespace, "get", (call, args) => {
    const found = call(args);
    return found === null && args[0] === "transaction" ? (failedTransaction(db) ?? null) : found;
  });

  /** Takes the failed transaction out of the options of another instance's call. `at`: their place among the arguments. */
  const freed = (instance: object | undefined, args: unknown[], at: number): unknown[] => {
    const failed = instance === db ? undefined : failedTransaction(db);
    if (failed === undefined || typeof args[at] === "function") return args;
    const options = args[at] as { readonly transaction?: Transaction | null } | undefined;
    const { transaction = namespace.get("transaction") } = options ?? {};
    return outermost(transaction) === failed
      ? args.toSpliced(at, 1, { ...options, transaction: null })
      : args;
  };
  const { prototype, Model } = (db as Sequelize).Sequelize;
  replaceMethod(prototype, "query", (call, args, self) => call(freed(self, args, 1)));
  replaceMethod(prototype, "transaction", (call, args, self) => call(freed(self, args, 0)));
  // It commits its transaction only if it has found none in the namespace.
  replaceMethod(Model, "findOrCreate", (call, args, self) => call(freed(self.sequelize, args, 0)));
}
