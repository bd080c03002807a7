import type pg from "pg";

/** Everything in the schema $1, in the words that `drop` takes. */
const objects = `
select o.type || ' if exists ' || o.identity as name
  from pg_depend d, pg_identify_object(d.classid, d.objid, 0) o
 where d.refclassid = 'pg_namespace'::regclass and d.refobjid = $1::text::regnamespace`;

const members = (catalog: string): string => `array(
  select objid from pg_depend
   where refclassid = 'pg_namespace'::regclass and refobjid = $1::text::regnamespace and classid = '${catalog}'::regclass)`;

/** Changes with any DDL, grant or `analyze` in the schema $1, but not with `truncate`. `xmin` is the version of a catalog row. */
const definition = `
select md5(concat(
  (select xmin from pg_namespace where oid = $1::text::regnamespace),
  (select array_agg(xmin::text order by oid) from pg_proc where oid = any(${members("pg_proc")})),
  array_agg(concat_ws(' ', c.oid, relname, relowner, relacl, reloptions, relpersistence, relrowsecurity, relreplident, reltuples,
    array(select xmin from pg_attribute where attrelid = c.oid and attnum > 0 order by attnum),
    array(select (indexrelid::regclass, indisvalid) from pg_index where indrelid = c.oid order by indexrelid),
    array(select xmin from pg_trigger where tgrelid = c.oid order by oid),
    array(select xmin from pg_rewrite where ev_class = c.oid order by oid),
    array(select xmin from pg_sequence where seqrelid = c.oid),
    array(select objid from pg_depend where refclassid = 'pg_class'::regclass and refobjid = c.oid order by objid)
  ) order by c.oid))) as name
  from pg_class c where c.oid = any(${members("pg_class")})`;

const relations = (condition: string): string =>
  `select oid::regclass::text as name from pg_class where oid = any(${members("pg_class")}) and ${condition} order by oid`;
const writtenTables = relations("relkind = 'r' and pg_relation_size(oid) > 0");

/** An installed schema that can be put back to its first state, which is much cheaper than installing another. */
export interface ReusableSchema {
  readonly name: string;
  /** Drops what a test added, and restores rows and sequences. Resolves with false if the schema is altered or still in use. */
  reset(): Promise<boolean>;
}

/** Records the state of a newly installed schema. It comes from the catalog, so a new table needs no change here. */
export async function reusableSchema(pool: pg.Pool, schema: string): Promise<ReusableSchema> {
  const names = async (text: string, db: pg.Pool | pg.PoolClient = pool): Promise<string[]> =>
    (await db.query<{ name: string }>(text, [schema])).rows.map(({ name }) => name);
  const installed = new Set(await names(objects));
  const [defined] = await names(definition);
  const tables = await names(relations("relkind = 'r'"));
  const { rows: restore } = await pool.query<{ text: string }>(
    [
      ...(await names(writtenTables)).map(restoreRows),
      ...(await names(relations("relkind = 'S'"))).map(restoreSequence),
    ].join(" union all "),
  );

  async function resetWith(client: pg.PoolClient): Promise<boolean> {
    await client.query(`begin; lock table ${tables.join()} nowait`);
    const added = (await names(objects, client)).filter((name) => !installed.has(name));
    await client.query(added.map((name) => `drop ${name} cascade`).join(";"));
    if ((await names(definition, client))[0] !== defined) return false;
    // Not `delete`: dead rows would change the plans and the row order of the next test.
    const written = await names(writtenTables, client);
    const counters = tables.map((name) => `pg_stat_reset_single_table_counters('${name}'::regclass)`);
    await client.query(
      `truncate ${written.join()} cascade; ${restore.map(({ text }) => text).join(";")}; select ${counters.join()}; commit`,
    );
    return true;
  }

  return {
    name: schema,
    async reset() {
      const client = await pool.connect();
      // For example, a table is locked or renamed. The caller drops the schema then.
      const done = await resetWith(client).catch(() => false);
      client.release(!done);
      return done;
    },
  };
}

/** These two return a query whose result is the statement that restores the present state. */
const restoreRows = (table: string): string =>
  `select format('insert into ${table} overriding system value select * from unnest(%L::${table}[])', array_agg(t)) as text from ${table} t`;
const restoreSequence = (sequence: string): string =>
  `select format('select setval(%L, %s, %L)', '${sequence}', last_value, is_called) as text from ${sequence}`;
