import { query, type StoreCore } from "../connection.ts";

/** A transaction, here or on a standby, that keeps PostgreSQL from cleaning up. */
export interface OldTransaction {
  readonly kind: "session" | "prepared" | "standby" | "slot";
  /** Only a session, a standby and a slot in use have a process. */
  readonly pid: number | undefined;
  /** The role of a session. Otherwise the name of the prepared transaction, the standby or the slot. */
  readonly name: string;
  /** The name as a literal of SQL. */
  readonly literal: string;
  /** `undefined`, like `openMs`: this role may not see it. */
  readonly state: string | undefined;
  readonly openMs: number | undefined;
  /** How many transactions have begun since. */
  readonly since: number;
}

/**
 * Reads 100 rows by tally_pkey, and the 64 slots of each queue. A row of tally is written only during its minute, so it keeps its
 * xmin under traffic, which overwrites the marks of a slot. An id that is not in the past comes from another server.
 */
const oldIdSql = `
select p.id::text as id
  from ((select t.xmin as id from inbox.tally t
          where t.minute < statement_timestamp() - ($1::float8 + 60000) * interval '1 millisecond' order by t.minute desc limit 100)
        union all
        select s.next_xmax::xid from inbox.slot s where s.next_at < statement_timestamp() - $1::float8 * interval '1 millisecond') p
 where age(p.id) > 0 order by age(p.id) limit 1`;

/** The newest transaction id that our rows prove to be older than `oldMs`. No row if they prove none. */
export const oldTransactionId = (store: StoreCore, oldMs: number): Promise<readonly { id: string }[]> =>
  query(store, oldIdSql, [oldMs]);

/**
 * A role may see when its own transactions began. Another holder is old if it holds back the old id, and another session also
 * after ten million transactions, which do as much harm. Each new snapshot has the oldest running id as its xmin, so such an xmin
 * counts against the writer only. A writer of another database matters once a standby sends its id back, for all databases.
 * A vacuum has an xmin, but holds nothing back. A plain role knows autovacuum only by its lack of a role.
 */
const oldestSql = `
with holder (kind, pid, name, state, began, here, xid, xmin) as (
  select 'session', s.pid, s.usename::text, s.state, s.xact_start, s.datname = current_database(), s.backend_xid, s.backend_xmin
    from pg_stat_activity s
   where s.pid <> pg_backend_pid() and s.usesysid is not null and s.pid not in (select v.pid from pg_stat_progress_vacuum v)
  union all
  select 'prepared', null, p.gid, null, p.prepared, p.database = current_database(), p.transaction, null from pg_prepared_xacts p
  union all
  select 'standby', r.pid, r.application_name, null, null, true, null, r.backend_xmin
    from pg_stat_replication r join pg_stat_activity s on s.pid = r.pid where s.datid is null
  union all
  select 'slot', l.active_pid, l.slot_name::text, null, null, true, null, l.xmin from pg_replication_slots l where l.slot_type = 'physical'
), aged as (
  select h.*, greatest(age(h.xid), age(h.xmin)) as since,
         greatest(age(h.xid), case when not exists (select from holder w where w.xid = h.xmin) then age(h.xmin) end) as own
    from holder h
   where h.here or exists (select from holder f where f.kind in ('standby', 'slot') and f.xmin = h.xid)
)
select a.kind, a.pid, a.name, quote_literal(a.name) as literal, a.state,
       (extract(epoch from clock_timestamp() - a.began) * 1000)::float8 as "openMs", a.since::float8 as since
  from aged a
 where a.since is not null
   and coalesce(a.began < clock_timestamp() - $1::float8 * interval '1 millisecond',
                a.own >= age(nullif($2::text, '')::xid) or a.kind = 'session' and a.own > 10000000)
 order by a.since desc, a.own desc nulls last limit 1`;

/**
 * The oldest one that has been open for longer than `oldMs`. `oldId` comes from `oldTransactionId`.
 *
 * PostgreSQL does not say how long a standby or a slot has held back vacuum, and hides the age of another role's
 * transaction. So the doctor looks for a row that the inbox wrote over an hour ago, and that is newer than the holder's
 * snapshot. That needs no extra privileges, but can take two more minutes. A logical slot is ignored, because its
 * `catalog_xmin` holds back only the catalog.
 */
export const oldTransaction = async (
  store: StoreCore,
  oldMs: number,
  oldId = "",
): Promise<OldTransaction | undefined> => (await query<OldTransaction>(store, oldestSql, [oldMs, oldId]))[0];
