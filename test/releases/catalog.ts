import type { TestDatabase } from "../support/postgres.ts";

type Schema = Pick<TestDatabase, "pool" | "schema">;

const catalogSql = `
with relation as (select * from pg_class where relnamespace = $1::regnamespace and relname <> all ($2::name[]))
select concat_ws(' ', relname, relkind, relpersistence, relreplident, reloptions, obj_description(oid, 'pg_class'),
                 case when relkind = 'v' then pg_get_viewdef(oid) end) as line
  from relation where relkind <> 'i'
union all
select concat_ws(' ', relname, attnum, attname, format_type(atttypid, atttypmod), attcollation::regcollation, attnotnull, attstorage,
                 attidentity, attgenerated, pg_get_expr(adbin, adrelid), col_description(attrelid, attnum))
  from relation r join pg_attribute on attrelid = r.oid and attnum > 0 left join pg_attrdef on (adrelid, adnum) = (attrelid, attnum)
 where relkind <> 'i'
union all
select concat_ws(' ', relname, conname, pg_get_constraintdef(c.oid), obj_description(c.oid, 'pg_constraint'))
  from relation r join pg_constraint c on conrelid = r.oid where contype <> 'n'
union all
select concat_ws(' ', pg_get_indexdef(indexrelid), obj_description(indexrelid, 'pg_class')) from relation r join pg_index on indrelid = r.oid
union all
select concat_ws(' ', relname, seqtypid::regtype, seqstart, seqincrement, seqmin, seqmax, seqcache, seqcycle)
  from relation r join pg_sequence on seqrelid = r.oid
union all
select concat_ws(' ', pg_get_functiondef(oid), obj_description(oid, 'pg_proc')) from pg_proc where pronamespace = $1::regnamespace`;

/** Describes all objects of a schema, one in each line, apart from their privileges and these tables of the application. */
export async function catalogOf(
  { pool, schema }: Schema,
  foreign: readonly string[] = [],
): Promise<string[]> {
  const { rows } = await pool.query<{ line: string }>(catalogSql, [schema, foreign]);
  // A rotation swaps the names of the two generations. Their keys keep their names, and the view of both keeps its order.
  const unrotated = (line: string): string =>
    line.replaceAll(line.startsWith("ledger v") ? "message_closed" : /message_closed(?=_pkey)/g, "message");
  return rows.map(({ line }) => unrotated(line.replaceAll(schema, "inbox"))).sort();
}

/** Lists the rows of all tables but `migration`. A time between `since` and `until` is one of the migration itself, and shows as `now`. */
export async function rowsOf({ pool, schema }: Schema, since: Date, until: Date = since): Promise<string[]> {
  const tables = await pool.query<{ name: string }>(
    "select tablename as name from pg_tables where schemaname = $1 and tablename <> 'migration'",
    [schema],
  );
  const queries = tables.rows.map(
    ({ name }) => `select '${name} ' || row_to_json(t) as line from ${schema}.${name} t`,
  );
  const sequences = `select concat_ws(' ', sequencename, last_value) from pg_sequences where schemaname = '${schema}'`;
  const { rows } = await pool.query<{ line: string }>([...queries, sequences].join(" union all "));
  const isOwn = (time: string): boolean =>
    Date.parse(time) >= since.getTime() && Date.parse(time) <= until.getTime();
  return rows
    .map(({ line }) =>
      line.replace(/\d{4}-\d\d-\d\dT[\d:.]+[+-]\d\d:\d\d/g, (time) => (isOwn(time) ? "now" : time)),
    )
    .sort();
}
