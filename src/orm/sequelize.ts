import { callBefore, endingThrough, hasMethods, type DbWork, type OrmKind } from "./orm-kind.ts";

interface Transaction {
  /** The client of `pg`. */
  readonly connection?: object | undefined;
  /** Set once the transaction is over. */
  readonly finished?: string | undefined;
}

type Pool = Readonly<Record<"maxSize" | "using" | "waiting", number>>;

interface Sequelize {
  readonly connectionManager: { readonly pool?: Pool & { readonly write?: Pool } };
  addHook(name: "beforeQuery", hook: (options: object, query: { readonly connection: object }) => void): void;
  transaction(work: DbWork<Transaction>): Promise<void>;
}

/** Sequelize: `sequelize.transaction((transaction) => …)`. */
export const sequelize: OrmKind<Sequelize, Transaction> = {
  name: "Sequelize",
  isOrm: (given) => hasMethods(given, "getQueryInterface", "transaction"),
  isTransaction: (given) =>
    hasMethods(given, "commit", "rollback", "prepareEnvironment") && "sequelize" in given,
  connectionOf: ({ finished, connection }) => (finished === undefined ? connection : undefined),
  watch(db, { leaves, strays }) {
    callBefore(db.connectionManager, "getConnection", leaves);
    db.addHook("beforeQuery", (_options, query) =>
      callBefore(query, "run", ([text]) => strays(String(text), query.connection)),
    );
  },
  poolUse({ connectionManager }) {
    const pool = connectionManager.pool?.write ?? connectionManager.pool;
    return pool && { max: pool.maxSize, demand: pool.using + pool.waiting };
  },
  senderOf: ({ connection }) => [connection!, "query"],
  transaction: (db, work) => db.transaction(work),
  forHandler: (transaction, tx) =>
    Object.assign(Object.create(transaction) as Transaction, endingThrough(tx)),
};
