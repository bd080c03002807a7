import { outsideHandlers } from "./handler-scope.ts";
import { isJoined } from "./joined-mark.ts";
import { followKnexClient } from "./knex-nesting.ts";
import {
  callBefore,
  hasMethods,
  hasSettings,
  missingIn,
  type DbWork,
  type OrmKind,
  type OwnConnections,
} from "./orm-kind.ts";
import { pgClientOn } from "./pg-client-on.ts";

export interface Knex {
  readonly isTransaction?: boolean;
  readonly client: Client;
  transaction(work: DbWork<Knex>, config?: { readonly connection: object }): Promise<void>;
}

interface Client {
  readonly pool?: Pool;
  readonly config: { readonly searchPath?: unknown; readonly pool?: { readonly afterCreate?: unknown } };
  readonly connectionSettings?: object;
  acquireConnection(): Promise<PgClient>;
  releaseConnection(connection: object): unknown;
}

interface Pool {
  readonly max: number;
  numUsed(): number;
  numPendingAcquires(): number;
}

interface PgClient {
  query(text: string, values?: readonly unknown[]): Promise<unknown>;
}

const isKnex = (given: object): given is Knex =>
  typeof given === "function" && hasMethods(given, "raw", "transaction") && "client" in given;

/** Knex: `knex.transaction((trx) => …)`. */
export const knex: OrmKind<Knex, Knex> = {
  name: "Knex",
  lazy: true,
  isOrm: (given) => isKnex(given) && given.isTransaction !== true,
  isTransaction: (given) => isKnex(given) && given.isTransaction === true,
  // Inside a transaction, Knex has one connection to give. Once the transaction is over, it has none.
  connectionOf: ({ client }) => ({
    query: async (text: string, values?: readonly unknown[]) =>
      (await client.acquireConnection()).query(text, values),
  }),
  sourceOf: ({ client }) => client,
  driverOf: () => "pg",
  on: (db, tx, work) =>
    db.transaction((trx) => (followKnexClient(trx.client), work(trx)), { connection: pgClientOn(tx) }),
  lacks: ({ client }) => missingIn(client, "acquireConnection", "transaction", "query", "_query"),
  configured({ client }): OwnConnections | undefined {
    const { pool, config, connectionSettings } = client;
    if (
      pool === undefined ||
      !(config.searchPath || config.pool?.afterCreate || hasSettings(connectionSettings))
    )
      return undefined;
    return {
      acquire: () => outsideHandlers(() => client.acquireConnection()),
      release: (connection, broken) =>
        void client.releaseConnection(Object.assign(connection, broken && { __knex__disposed: "closed" })),
      use: () => ({ max: pool.max, demand: pool.numUsed() + pool.numPendingAcquires() }),
    };
  },
  followCommit(trx, afterCommit) {
    let committed: Promise<void> | undefined;
    Object.defineProperty(trx, "executionPromise", {
      get: () => (committed ??= new Promise((resolve) => afterCommit(resolve))),
    });
  },
  watch: ({ client }, { borrows }) =>
    callBefore(client, "acquireConnection", () => isJoined(client) || borrows()),
  transaction: (db, work) => db.transaction(work),
};
