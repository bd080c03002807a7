import { textArray } from "../array.ts";
import type { Connection } from "../connection.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { unclearAnswer } from "../stated-answer.ts";
import { statementWords } from "../../util/sql-text/statement-words.ts";

/** Statements that do in a shared transaction what they do in one of their own, as long as the catalog stays the same. */
export interface Plain {
  readonly reason?: undefined;
  readonly texts: ReadonlySet<string>;
  /** Whether they may turn a part of a parameter, such as a JSON field, into a time. */
  readonly parsesTimes: boolean;
  /** Reads the stamp again. */
  readonly stampSql: string;
  /** Changes with each migration of what they name, and of the tables that they may touch. */
  readonly stamp: string;
}

/** What a review found: plain statements, or why they are not. */
export type Review = Plain | { readonly reason: string };

/** Built-in functions that are not immutable, and yet neither read nor leave anything in the transaction. */
const harmless = `^(${[
  "clock_timestamp|statement_timestamp",
  "nextval|random|gen_random_uuid|uuidv[47]|uuid_generate_v[14]",
  "date|time|timestamp|timestamptz|timezone|date_trunc|date_part|extract|make_timestamptz|generate_series",
  "to_char|to_date|to_number|to_timestamp|to_tsvector|numeric|money|text|length|concat|concat_ws|format",
  "convert_from|convert_to|array_to_string|to_jsonb?|row_to_json|array_to_json|jsonb?_[a-z_]+",
].join("|")})$`;

/** Objects with a lower id come with PostgreSQL. */
const firstUserId = 16_384;

const named = (namespace: string): string =>
  `${namespace} in (select n.oid from pg_namespace n where n.nspname = any ($1::text::name[]))`;

/** By `pg_class_relname_nsp_index`. */
const namedTables = `
  select c.oid from pg_class c
   where c.relname = any ($1::text::name[]) and c.relkind not in ('i', 'I')
     and (pg_table_is_visible(c.oid) or ${named("c.relnamespace")})`;

/** Each catalog by its index on the table or the name. A row gets another `xmin` when a migration changes it. */
const stampOf = (tables: string): string => `
  select concat(current_setting('transaction_isolation'), ' ', count(*), ' ', sum(hashtextextended(version, 0))) as stamp
    from (select oid::text as version from (${namedTables}) as found
          union all select xmin::text from pg_class where oid = any (${tables})
          union all select xmin::text from pg_attribute where attrelid = any (${tables}) and attnum > 0
          union all select xmin::text from pg_attrdef where adrelid = any (${tables})
          union all select xmin::text from pg_trigger where tgrelid = any (${tables})
          union all select xmin::text from pg_constraint where conrelid = any (${tables})
          union all select xmin::text from pg_index where indrelid = any (${tables})
          union all select xmin::text from pg_inherits where inhparent = any (${tables})
          union all select xmin::text from pg_proc where proname = any ($1::text::name[]) and oid >= ${firstUserId}) as versions`;

/** With parameters, PostgreSQL would plan it again in every transaction. */
const stampSqlOf = (names: string, tables: string): string =>
  stampOf(`${literal(tables)}::oid[]`).replaceAll("$1::text", literal(names));

/** Escapes all ASCII punctuation, so that no part of a name is read as SQL or as a placeholder. */
const literal = (text: string): string =>
  `E'${text.replace(/[!-/:-@[-`{-~]/g, (mark) => `\\x${mark.charCodeAt(0).toString(16)}`)}'`;

/** Reads only the catalog, which every role may, and locks no table of the application. `$1`: all names. `$2`: those of calls. */
const reviewSql = `
with recursive reached (oid) as (
  ${namedTables}
  union
  select next.oid from reached r, lateral (
    select i.inhrelid from pg_inherits i where i.inhparent = r.oid
    union all
    select k.conrelid from pg_trigger g join pg_constraint k on k.oid = g.tgconstraint
     where g.tgrelid = r.oid and k.confrelid = r.oid
       and (k.confupdtype in ('c', 'n', 'd') or (k.confdeltype in ('c', 'n', 'd') and 'delete' = any ($1::text::name[])))
  ) as next (oid)
), tables as (
  select array(select oid from reached) as ids
), lineage (oid) as (
  -- A row that is written straight to a partition must still fit the keys of the tables above it.
  select oid from reached
  union select i.inhparent from lineage l join pg_inherits i on i.inhrelid = l.oid
), expressions (relid, tree) as (
  -- An update computes no default unless it says so, or a foreign key does.
  select adrelid, adbin::text from pg_attrdef join pg_attribute on attrelid = adrelid and attnum = adnum, tables
   where adrelid = any (ids)
     and (attgenerated <> '' or $1::text::name[] && '{insert,default}'
          or exists (select from pg_constraint where conrelid = adrelid and 'd' in (confupdtype, confdeltype)))
  union all
  select conrelid, conbin::text from pg_constraint, tables where conrelid = any (ids)
  union all
  select indrelid, concat(indexprs::text, indpred::text) from pg_index, tables where indrelid = any (ids)
  union all
  select partrelid, partexprs::text from pg_partitioned_table where partrelid = any (array(select oid from lineage))
), functions as (
  select p.oid, p.proname, p.provolatile, p.prolang, p.prokind from pg_proc p
   where p.proname = any ($1::text::name[]) and (pg_function_is_visible(p.oid) or ${named("p.pronamespace")})
     -- A function of a row can be called like a column.
     and (p.proname = any ($2::text::name[]) or (p.oid >= ${firstUserId} and p.pronargs > 0))
  union all
  select p.oid, p.proname, p.provolatile, p.prolang, p.prokind from pg_proc p
   where p.oid = any (array(select (regexp_matches(tree, ':funcid ([0-9]+)', 'g'))[1]::oid from expressions))
), timed as (
  -- A text that is cast to a time may be 'now'.
  select relid from expressions
   where tree ~ 'SQLVALUEFUNCTION :op [0-8] |:resulttype (108[23]|11[18]4|1266|3908|391[02]) '
      or exists (select from functions f
                  where f.proname in ('now', 'transaction_timestamp', 'age') and tree like '%:funcid ' || f.oid || ' %')
), compiled as (
  select oid from pg_language where lanname in ('c', 'internal')
), reasons (reason) as (
  select 'the isolation level is ' || level from current_setting('transaction_isolation') as level where level <> 'read committed'
  union all
  select 'the statements reach more than 200 tables' from tables where cardinality(ids) > 200
  union all
  select c.relname || case when c.relkind not in ('r', 'p') or c.oid < ${firstUserId} then ' is not an ordinary table'
                           when c.relpersistence = 't' then ' is a temporary table'
                           when c.relhasrules then ' has a rule'
                           when c.relrowsecurity then ' has row-level security' end
    from pg_class c, tables where c.oid = any (ids)
  union all
  select c.relname || case when g.tgdeferrable then ' has a deferrable constraint' else ' has the trigger ' || g.tgname end
    from pg_trigger g join pg_class c on c.oid = g.tgrelid, tables
   where g.tgrelid = any (ids) and (g.tgdeferrable or not g.tgisinternal)
  union all
  -- PostgreSQL checks an unchanged foreign key if the same transaction has written the row before.
  select 'the foreign key ' || conname || ' is not valid' from pg_constraint, tables
   where conrelid = any (ids) and contype = 'f' and not convalidated
  union all
  select 'a default or a constraint of ' || c.relname || ' uses the time of the transaction'
    from timed join pg_class c on c.oid = relid
  union all
  select 'a statement or its table uses the function ' || proname from functions
   where (provolatile <> 'i' and proname !~ '${harmless}')
      or (oid >= ${firstUserId} and (prokind <> 'f' or prolang not in (select oid from compiled)))
  union all
  select 'a statement or its table uses the type ' || e.typname
    from pg_type t join pg_type e on e.oid = case when t.typcategory = 'A' and t.typtype = 'b' then t.typelem else t.oid end, tables
   where e.oid >= ${firstUserId} and e.typtype not in ('b', 'e') and e.typrelid <> all (ids)
     and (t.oid = any (array(select atttypid from pg_attribute where attrelid = any (ids)))
          or (t.typname = any ($1::text::name[]) and (pg_type_is_visible(t.oid) or ${named("t.typnamespace")})))
  union all
  select 'a default or a constraint uses a domain' from expressions where tree like '%COERCETODOMAIN%'
  union all
  -- No word of a statement shows which operators and casts it uses.
  select 'an operator or a cast uses the function ' || p.proname from pg_proc p
   where p.oid = any (array(select oprcode::oid from pg_operator where oid >= ${firstUserId}
                            union all select castfunc from pg_cast where oid >= ${firstUserId}))
     and p.provolatile <> 'i' and p.prolang not in (select oid from compiled)
)
select (select min(reason) from reasons) as reason,
       ids::text as tables, (${stampOf("ids")}) as stamp
  from tables`;

interface ReviewRow {
  readonly reason: string | undefined;
  readonly tables: string;
  readonly stamp: string;
}

/** Finds out whether statements may share a transaction. It goes by a list of what is allowed, so anything unknown is a reason. */
export async function reviewStatements(connection: Connection, texts: ReadonlySet<string>): Promise<Review> {
  const statements = [...texts].map(statementWords);
  const reason = statements.find((one) => one.reason !== undefined)?.reason;
  if (reason !== undefined) return { reason };
  const words = new Set(statements.flatMap((one) => one.names));
  const names = textArray([...words]);
  // The planner expects far too many rows here, and would compile the query for a second.
  void connection.rows("set local jit = off");
  const [row] = await connection.rows<ReviewRow>(reviewSql, [
    names,
    textArray(statements.flatMap((one) => one.calls)),
  ]);
  if (typeof row?.stamp !== "string") throw unclearAnswer();
  if (row.reason !== undefined) return { reason: row.reason };
  const parsesTimes = statements.some((one) => one.parsesTimes);
  return { texts, parsesTimes, stampSql: stampSqlOf(names, row.tables), stamp: row.stamp };
}

/** Whether a review still holds. Ask after the statements have run: their locks then keep migrations out until the commit. */
export async function stillPlain(
  connection: Pick<DriverConnection, "query">,
  { stampSql, stamp }: Plain,
): Promise<boolean> {
  const { rows } = await connection.query<Pick<ReviewRow, "stamp">>(stampSql);
  return rows[0]?.stamp === stamp;
}
