import { hasCode, isConnectFailure } from "../../errors.ts";
import { onlyValue, query, queryCommitted, transaction, type StoreCore } from "../connection.ts";
import { citusColumn } from "./citus-placement.ts";

/** What the server says about itself, and about the role that asks. */
export interface ServerFacts {
  /** Quoted, as SQL takes them. */
  readonly role: string;
  readonly database: string;
  readonly versionNumber: number;
  readonly readOnly: boolean;
  readonly isolation: string;
  /** Settings that keep commits safe in a crash, and are off. */
  readonly unsafe: readonly string[];
  readonly autovacuum: boolean;
  readonly citus: boolean;
  /** Its clock, in milliseconds since 1970. */
  readonly atMs: number;
}

/** Reads no table. */
const factsSql = `
select quote_ident(current_user) as role, quote_ident(current_database()) as database,
       current_setting('server_version_num')::int as "versionNumber",
       pg_is_in_recovery() or current_setting('transaction_read_only')::boolean as "readOnly",
       current_setting('default_transaction_isolation') as isolation,
       (select coalesce(json_agg(s.name), '[]')
          from unnest(array['fsync', 'synchronous_commit']) as s (name) where current_setting(s.name) = 'off') as unsafe,
       current_setting('autovacuum')::boolean and current_setting('track_counts')::boolean as autovacuum, ${citusColumn},
       (extract(epoch from clock_timestamp()) * 1000)::float8 as "atMs"`;

/** One row by its oid. Before PostgreSQL 15, databases did not record the version of their collation. */
const collationSql = `
select d.datcollversion <> pg_database_collation_actual_version(d.oid) from pg_database d where d.datname = current_database()`;

/** Asks in a transaction if it can, because a proxy may send a lone select to a standby. */
export const serverFacts = async (store: StoreCore, canBegin = true): Promise<ServerFacts> =>
  (await (canBegin ? queryCommitted : query)<ServerFacts>(store, factsSql, []))[0]!;

/** Whether the rules by which the database sorts text have changed since its indexes were made. */
export const collationChanged = async (store: StoreCore, { versionNumber }: ServerFacts): Promise<boolean> =>
  versionNumber >= 150_000 && (await onlyValue(query(store, collationSql))) === true;

/** Whether a transaction can have more than one statement. In statement mode, PgBouncer ends the connection instead. */
export const allowsTransactions = (store: StoreCore): Promise<boolean> =>
  transaction(store, async (connection) => (await connection.rows("select 1")).length === 1).catch(
    (error: unknown) => {
      if (hasCode(error, "connection-lost") && !isConnectFailure(error)) return false;
      throw error;
    },
  );

/** The same store for a pooler that refuses transactions: a single statement is sent without one. */
export const withoutBegin = <Given extends StoreCore>(store: Given): Given => ({
  ...store,
  connect: async (timeoutMs?: number) => ({ ...(await store.connect(timeoutMs)), sharesTransaction: true }),
});
