import { isJoined } from "./joined-mark.ts";
import { kyselyConnectionOn, type Answer, type CompiledQuery, type Connection } from "./kysely-connection.ts";
import { hasMethods, missingIn, type DbWork, type OrmKind } from "./orm-kind.ts";
import { replaceMethod } from "./replace-method.ts";

export interface Executor {
  /** The same for all objects that are derived from one database. */
  readonly adapter: object;
  provideConnection<T>(use: (connection: Connection) => Promise<T>): Promise<T>;
  withConnectionProvider(provider: {
    provideConnection<T>(use: (connection: Connection) => Promise<T>): Promise<T>;
  }): Executor;
}

export interface Kysely {
  readonly isTransaction: boolean;
  executeQuery(query: CompiledQuery & { readonly query: object; readonly queryId: object }): Promise<Answer>;
  getExecutor(): Executor;
  readonly introspection: object;
  withTables(): Kysely;
  transaction(): { execute(work: DbWork<Kysely>): Promise<void> };
}

const isDatabase = (given: object): given is Kysely =>
  hasMethods(given, "selectFrom", "insertInto", "getExecutor", "executeQuery");

const nothing = (): Promise<void> => Promise.resolve();

/** Kysely: `db.transaction().execute((trx) => …)`. */
export const kysely: OrmKind<Kysely, Kysely> = {
  name: "Kysely",
  lazy: true,
  isOrm: (given) => isDatabase(given) && !given.isTransaction,
  isTransaction: (given) => isDatabase(given) && given.isTransaction,
  connectionOf: (trx) => ({
    async query(sql: string, parameters: readonly unknown[] = []) {
      const { rows, numAffectedRows } = await trx.executeQuery({
        sql,
        parameters,
        query: { kind: "RawNode" },
        queryId: { queryId: "transactional-inbox" },
      });
      return { rows, rowCount: numAffectedRows === undefined ? rows.length : Number(numAffectedRows) };
    },
  }),
  on(db, tx, work) {
    const connection = kyselyConnectionOn(tx);
    const createIntrospector = (trx: Kysely): object =>
      new (db.introspection.constructor as new (db: Kysely) => object)(trx);
    // The same plugins and compiler on our connection. Our driver sends no BEGIN.
    const Own = db.withTables().constructor as new (props: object) => Kysely;
    const driver = { beginTransaction: nothing, commitTransaction: nothing, rollbackTransaction: nothing };
    const executor = db.getExecutor().withConnectionProvider({ provideConnection: (use) => use(connection) });
    return new Own({ config: {}, dialect: { createIntrospector }, driver, executor })
      .transaction()
      .execute(work);
  },
  lacks: (db) => missingIn(db.getExecutor(), "adapter", "provideConnection", "withConnectionProvider"),
  sourceOf: (db) => db.getExecutor().adapter,
  watch(db, calls) {
    const executor = db.getExecutor();
    replaceMethod(executor, "provideConnection", (call, args) => {
      if (!isJoined(executor)) calls.borrows();
      return call(args);
    });
  },
  transaction: (db, work) => db.transaction().execute(work),
};
