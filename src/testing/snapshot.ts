import type { Pool } from "pg";

/** Tables and sequences, except those of PostgreSQL and of extensions. A partitioned table has no rows itself. */
const relationsSql = `
select c.oid::text, format('%I.%I', n.nspname, c.relname) as name, c.relkind = 'S' as "isSequence",
       (select string_agg(quote_ident(a.attname), ', ' order by a.attnum) from pg_attribute a
         where a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped and a.attgenerated = '') as columns
  from pg_class c
  join pg_namespace n on n.oid = c.relnamespace
 where c.relkind in ('r', 'S') and n.nspname <> 'information_schema' and not starts_with(n.nspname, 'pg_')
   -- An inbox takes a sequence of its own that went back for a restored backup.
   and not (c.relkind = 'S' and n.nspname = 'inbox')
   and ($1::text is null or n.nspname = $1 and c.relkind = 'r' and to_regclass('inbox_snapshot.copy_' || c.oid) is null)
   and not exists (select from pg_depend d
                    where d.classid = 'pg_class'::regclass and d.objid = c.oid and d.deptype = 'e')`;

interface Relation {
  readonly oid: string;
  readonly name: string;
  readonly isSequence: boolean;
  readonly columns: string;
}

/** Copies all rows and sequences of a database. Returns a function that puts them back, in one transaction. With `schema`, it copies only the tables there that have no copy yet. */
export async function takeSnapshot(pool: Pool, schema?: string): Promise<() => Promise<void>> {
  const { rows: relations } = await pool.query<Relation>(relationsSql, [schema ?? null]);
  const save = ["create schema if not exists inbox_snapshot"];
  // As a replica, PostgreSQL checks no foreign keys and runs no triggers, such as one that forbids deleting bookings.
  const restore = ["set local session_replication_role = replica", "set local lock_timeout = '5s'"];
  for (const { oid, name, isSequence, columns } of relations) {
    const copy = `inbox_snapshot.copy_${oid}`;
    save.push(`create table ${copy} as select ${columns} from only ${name}`);
    if (isSequence) restore.push(`select setval(${oid}, last_value, is_called) from ${copy}`);
    else {
      // Not truncate, which creates new files for each table and index, and takes ten times as long.
      restore.push(`delete from only ${name}`);
      restore.push(`insert into ${name} (${columns}) overriding system value select * from ${copy}`);
    }
  }
  await pool.query(save.join(";\n"));
  return async () => void (await pool.query(restore.join(";\n")));
}
