import { noJitSql, type Driver } from "../drivers/driver.ts";
import { onceInstalled } from "../schema/lost-tables.ts";
import type { Tx } from "../statement.ts";

/** Schemas beyond this number are ignored, because each one is looked at every few seconds. */
const mostSchemas = 10_000;

const matchesPattern = `n.nspname like any (string_to_array(replace(replace($1::text, '_', '\\_'), '*', '%'), ','))`;

/** By the catalog, which every role may read. Other tools have a table "migration" too, but not a "parked_key". */
const findSql = `
select n.nspname::text as name
  from pg_namespace n join pg_class c on c.relnamespace = n.oid
 where c.relname = 'parked_key' and c.relkind in ('r', 'p', 'f')
   and ${matchesPattern}
 order by n.nspname collate "C"
 limit ${mostSchemas}`;

const findEmptiedSql = `
select n.nspname::text as name
  from pg_namespace n
 where case when ${matchesPattern}
             and not exists (select from pg_class c where c.relnamespace = n.oid and c.relname = 'parked_key')
            then ${onceInstalled} end
 order by n.nspname collate "C"
 limit ${mostSchemas}`;

/** The schemas that hold an inbox, in order of their names. `pattern`: names with `*` for any characters, and commas between them. */
export function findSchemas(driver: Driver, pattern = "*"): Promise<readonly string[]> {
  return selectNames(driver, findSql, pattern);
}

const findOneSql = `
select n.nspname::text as name
  from pg_namespace n join pg_class c on c.relnamespace = n.oid
 where c.relname = 'parked_key' and c.relkind in ('r', 'p', 'f')
   and ${matchesPattern} and n.nspname = $2::text::name`;

/** Whether one schema holds an inbox and fits the pattern. */
export const hasSchema = async (tx: Tx, schema: string, pattern = "*"): Promise<boolean> =>
  (await tx.query(findOneSql, [pattern, schema])).rows.length > 0;

/** The schemas that `findSchemas` no longer finds, because the inbox's tables were dropped. */
export function findEmptiedSchemas(driver: Driver, pattern: string): Promise<readonly string[]> {
  return selectNames(driver, findEmptiedSql, pattern);
}

async function selectNames(driver: Driver, sql: string, pattern: string): Promise<readonly string[]> {
  const connection = await driver.connect(10_000);
  try {
    void connection.query(noJitSql);
    const { rows } = await connection.query<{ readonly name: string }>(sql, [pattern]);
    return rows.map(({ name }) => name);
  } finally {
    connection.release();
  }
}
