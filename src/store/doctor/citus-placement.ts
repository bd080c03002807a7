import { onlyValue, query, type StoreCore } from "../connection.ts";

/** A column for statements that are sent anyway, so that a database without Citus is never asked for its placement. */
export const citusColumn = "to_regclass('pg_dist_partition') is not null as citus";

/**
 * Reads the catalog only. Citus commits in two phases only if it knows of writes on two servers, and it knows only of tables that it
 * manages. So the inbox's own tables must be managed. If they are on a worker, so must all others that a handler may change: those of
 * extensions and of other inboxes are left out. Group 0 is the coordinator.
 */
const placementSql = `
with home as (
  select m.oid, m.relnamespace from pg_class m where m.oid = to_regclass(quote_ident($1::text) || '.message')
), remote as (
  select s.logicalrelid from pg_dist_shard s join pg_dist_placement p on p.shardid = s.shardid where p.groupid <> 0
), apart as (
  select format('%I.%I', n.nspname, c.relname) as name
    from home, pg_class c join pg_namespace n on n.oid = c.relnamespace
   where c.relkind in ('r', 'p') and c.relpersistence <> 't' and not c.relispartition
     and exists (select from remote)
     and not exists (select from pg_dist_partition d where d.logicalrelid = c.oid)
     and (n.oid = home.relnamespace
          or home.oid in (select logicalrelid from remote) and n.nspname not in ('pg_catalog', 'information_schema')
             and not exists (select from pg_class m where m.relname = 'message_closed' and m.relnamespace = n.oid)
             and not exists (select from pg_depend e where e.classid = 'pg_class'::regclass and e.objid = c.oid and e.deptype = 'e'))
   order by 1 limit 100
)
select coalesce(json_agg(a.name order by a.name), '[]') as apart from apart a`;

/**
 * Returns the tables that Citus does not manage, and that would commit apart from a claim or a change on a worker: quoted, and 100 at most.
 * Fails in a database without Citus.
 */
export const tablesApart = (store: StoreCore): Promise<readonly string[]> =>
  onlyValue(query(store, placementSql, [store.schema]));
