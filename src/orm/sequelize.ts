import { callingHandler, type HandlerWatch } from "./handler-scope.ts";
import { callBefore, endingThrough, hasMethods, missingIn, type DbWork, type OrmKind } from "./orm-kind.ts";
import { keepContext } from "./sequelize-context.ts";
import { followSequelize } from "./sequelize-nesting.ts";

const handler: unique symbol = Symbol("the handler of a transaction");

interface Transaction {
  /** Set in a handler's `db`. */
  readonly [handler]?: HandlerWatch;
  /** Set in a nested transaction. */
  readonly parent?: Transaction | undefined;
  /** The client of `pg`. */
  readonly connection?: object | undefined;
  /** Set once the transaction is over. */
  readonly finished?: string | undefined;
}

type Pool = Readonly<Record<"maxSize" | "using" | "waiting", number>>;

interface Sequelize {
  readonly connectionManager: { readonly pool?: Pool & { readonly write?: Pool } };
  addHook(
    name: "beforeQuery",
    hook: (options: { readonly transaction?: Transaction | null }, query: object) => void,
  ): void;
  transaction(work: DbWork<Transaction>): Promise<void>;
}

/** Sequelize: `sequelize.transaction((transaction) => …)`. */
export const sequelize: OrmKind<Sequelize, Transaction> = {
  name: "Sequelize",
  isOrm: (given) => hasMethods(given, "getQueryInterface", "transaction"),
  isTransaction: (given) =>
    hasMethods(given, "commit", "rollback", "prepareEnvironment") && "sequelize" in given,
  connectionOf: ({ finished, connection }) => (finished === undefined ? connection : undefined),
  watch(db, { borrows }) {
    followSequelize(db);
    callBefore(db.connectionManager, "getConnection", borrows);
    db.addHook("beforeQuery", ({ transaction }, query) =>
      callBefore(query, "run", ([text]) => {
        // A nested transaction keeps the connection after the outer one has given it back. `sends` refuses the statement.
        const tx = handlerOf(transaction, callingHandler(db));
        if (tx?.ended === true) tx.sends(String(text));
      }),
    );
  },
  poolUse({ connectionManager }) {
    const pool = connectionManager.pool?.write ?? connectionManager.pool;
    return pool && { max: pool.maxSize, demand: pool.using + pool.waiting };
  },
  usesContext: true,
  senderOf: ({ connection }) => [connection!, "query"],
  lacks: (db) =>
    missingIn(db, "connectionManager.getConnection", "dialect.Query.prototype.run", "constructor._clsRun"),
  transaction: (db, work) => (keepContext(db), db.transaction(work)),
  forHandler: (transaction, tx) =>
    Object.assign(Object.create(transaction) as Transaction, endingThrough(tx), { [handler]: tx }),
};

/** The context of `useCLS` has the handler's transaction itself, and not its `db`. */
function handlerOf(
  transaction: Transaction | null | undefined,
  caller?: HandlerWatch,
): HandlerWatch | undefined {
  if (!transaction) return undefined;
  return transaction === caller?.db
    ? caller
    : (transaction[handler] ?? handlerOf(transaction.parent, caller));
}
