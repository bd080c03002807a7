import { query, type StoreCore } from "./connection.ts";

/** A lock that keeps the inbox from writing one of its tables. */
export interface TableLock {
  readonly table: string;
  /** The server process that holds it, or waits for it and so holds up everyone behind. `undefined`: a prepared transaction. */
  readonly pid: number | undefined;
  readonly transaction: string;
  /** As in `pg_locks`. */
  readonly mode: string;
}

/** Reads the catalog only, so it never waits for the locks that it looks for. */
const tableLocksSql = `
select c.relname::text as "table", l.pid, l.virtualtransaction as transaction, l.mode
  from pg_catalog.pg_locks l
  join pg_catalog.pg_database d on d.oid = l.database and d.datname = current_database()
  join pg_catalog.pg_class c on c.oid = l.relation
  join pg_catalog.pg_namespace n on n.oid = c.relnamespace and n.nspname = $1::text
 where l.locktype = 'relation' and c.relkind = 'r'
   and l.mode in ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
 order by c.relname <> 'message', l.granted desc`;

/** The locks on whole tables of the inbox, such as those of VACUUM FULL, CREATE INDEX and ALTER TABLE. */
export const tableLocks = (store: StoreCore, schema = store.schema): Promise<readonly TableLock[]> =>
  query<TableLock>(store, tableLocksSql, [schema]);

/** One wait for a lock that has not ended. */
export interface LockWait {
  /** Stays the same for as long as the wait lasts. */
  readonly name: string;
  readonly seconds: number;
}

/** Reads the catalog only. A transaction is the inbox's if it has or wants a lock in the inbox's schema. */
const lockWaitsSql = `
with locks as materialized (select * from pg_catalog.pg_locks)
select w.pid || ' ' || extract(epoch from w.waitstart) as name,
       greatest(extract(epoch from clock_timestamp() - w.waitstart), 0)::float8 as seconds
  from locks w
 where w.waitstart is not null and not w.granted
   and exists (select from locks l
                 join pg_catalog.pg_database d on d.oid = l.database and d.datname = current_database()
                 join pg_catalog.pg_class c on c.oid = l.relation
                 join pg_catalog.pg_namespace n on n.oid = c.relnamespace and n.nspname = $1::text
                where l.pid = w.pid)`;

/** The inbox's transactions that wait for any lock now, in a claim or in a handler. */
export const lockWaits = (store: StoreCore): Promise<readonly LockWait[]> =>
  query<LockWait>(store, lockWaitsSql, [store.schema]);
