import type { TestDatabase } from "../../support/postgres.ts";

/** Saves the rows of all tables in a test's schema. Returns what loads them again, as a dump of the data does, on the same timeline. */
export async function backUp({ pool, schema }: TestDatabase): Promise<() => Promise<void>> {
  const { rows: tables } = await pool.query<{ name: string }>(
    "select quote_ident(tablename) as name from pg_tables where schemaname = $1",
    [schema],
  );
  const selects = tables.map(
    ({
      name,
    }) => `select format('delete from ${name}; insert into ${name} overriding system value select * from unnest(%L::${schema}.${name}[])',
                                 array(select saved from ${name} saved)) as load`,
  );
  const { rows } = await pool.query<{ load: string }>(selects.join(" union all "));
  return async () => void (await pool.query(rows.map(({ load }) => load).join(";")));
}
