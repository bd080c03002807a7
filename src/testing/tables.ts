import type { Client } from "pg";
import { unpackSql } from "./requested-effects.ts";

/** What a table holds. Values are texts, as PostgreSQL writes them. */
export interface Table {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
}

/** Tables by name, and under `outbox` the effects that handlers have asked for. */
export type Tables = ReadonlyMap<string, Table>;

const mostRows = 10_000;

/** Ids that a sequence gives depend on the order of transactions. So do the foreign keys that point to them. */
const columnsSql = `
with recursive serial (relid, attnum, origin) as (
  select a.attrelid, a.attnum, format('select %I::text as id from %s', a.attname, a.attrelid::regclass)
    from pg_attribute a
    left join pg_attrdef d on d.adrelid = a.attrelid and d.adnum = a.attnum
   where a.attidentity <> '' or pg_get_expr(d.adbin, d.adrelid) like 'nextval(%'
  union
  select k.conrelid, f.here, s.origin
    from serial s
    join pg_constraint k on k.contype = 'f' and k.confrelid = s.relid
   cross join unnest(k.conkey, k.confkey) as f (here, there)
   where f.there = s.attnum
)
select c.oid::regclass::text as "table",
       json_agg(json_build_object(
         'name', quote_ident(a.attname),
         'origins', array(select s.origin from serial s where s.relid = c.oid and s.attnum = a.attnum)) order by a.attnum) as columns
  from pg_class c
  join pg_namespace n on n.oid = c.relnamespace
  join pg_attribute a on a.attrelid = c.oid and a.attnum > 0 and not a.attisdropped
 where c.relkind in ('r', 'p') and not c.relispartition
   and n.nspname not in ('pg_catalog', 'information_schema', 'inbox') and n.nspname not like 'pg_t%'
 group by c.oid
 order by 1`;

interface Column {
  readonly name: string;
  /** For a serial id or a foreign key to one: queries for the ids that it may stand for. */
  readonly origins: readonly string[];
}

const effectsSql = `
select array[substr(queue, 2), message_key, message_type, encode(payload, 'escape')] as row
  from inbox.waiting where queue like '>%'`;

/** A value that is the same in each run only by chance. */
export type Steady = (value: string, origins: Column["origins"]) => string;

/** The ids in each serial column, by the query that reads them. */
export type Serials = ReadonlyMap<string, ReadonlySet<string>>;

/** Reads the serial ids that exist, also those of ignored tables: a compared table may point to them. */
export async function readSerials(client: Client): Promise<Serials> {
  const { rows: found } = await client.query<{ columns: Column[] }>(columnsSql);
  const serials = new Map<string, ReadonlySet<string>>();
  for (const origin of new Set(found.flatMap(({ columns }) => columns.flatMap(({ origins }) => origins)))) {
    const { rows } = await client.query<{ id: string }>(origin);
    serials.set(origin, new Set(rows.map(({ id }) => id)));
  }
  return serials;
}

/** Reads all tables but those of the inbox, and without what `ignore` names: `table` or `table.column`. */
export async function readTables(
  client: Client,
  ignore: ReadonlySet<string>,
  steady: Steady = (value) => value,
): Promise<Tables> {
  const { rows: found } = await client.query<{ table: string; columns: Column[] }>(columnsSql);
  const tables = new Map<string, Table>();
  const read = async (name: string, text: string, columns: readonly Column[]): Promise<void> => {
    const { rows } = await client.query<{ row: (string | null)[] }>(`${text} limit ${mostRows + 1}`);
    if (rows.length > mostRows) {
      throw new Error(
        `The table ${name} has more than ${mostRows} rows. Prepare fewer, or leave it out of the comparison: ignore: ["${name}"].`,
      );
    }
    tables.set(name, {
      columns: columns.map((column) => column.name),
      rows: rows.map(({ row }) =>
        row.map((value, at) => (value === null ? null : steady(value, columns[at]!.origins))),
      ),
    });
  };
  for (const { table, columns } of found) {
    const compared = columns.filter(({ name }) => !ignore.has(`${table}.${name}`));
    if (ignore.has(table) || compared.length === 0) continue;
    const values = compared.map(({ name }) => `${name}::text`).join(", ");
    await read(table, `select array[${values}] as row from ${table}`, compared);
  }
  if (!ignore.has("outbox")) {
    await client.query(unpackSql);
    const columns = ["destination", "key", "type", "payload"].map((name) => ({ name, origins: [] }));
    await read("outbox", effectsSql, columns);
  }
  return tables;
}

const uuids = /[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/gi;
const times = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d(?::?\d\d)?)?/g;
const milliseconds = /\b\d{13}\b/g;
const quarterMs = 900_000;

/** When something happened, by the clock of the database. */
export interface Period {
  readonly from: Date;
  readonly to: Date;
}

/**
 * Replaces what differs in each run by its nature: new serial numbers, new random UUIDs, and times within `period`. Texts in `known`
 * and ids in `serials` were there before, so they stay.
 */
export function steadyFor(known: string, serials: Serials, period: Period): Steady {
  // The clocks of the handler and of the server may differ a little.
  const [from, to] = [period.from.getTime() - 2_000, period.to.getTime() + 2_000];
  // A column without a time zone holds the local time of whoever wrote it. All zones are whole quarters of an hour apart.
  const isNow = (ms: number): boolean =>
    Math.abs(ms - from) < 60 * quarterMs && (ms - from + 60 * quarterMs) % quarterMs <= to - from;
  const unless = (pattern: RegExp, instead: string, isChance: (found: string) => boolean) => (text: string) =>
    text.replace(pattern, (found) => (isChance(found) && !known.includes(found) ? instead : found));
  const replace = [
    unless(uuids, "a new UUID", () => true),
    unless(times, "now", (time) =>
      isNow(Date.parse(`${time.slice(0, 10)}T${/[\d:.]+/.exec(time.slice(11))![0]}Z`)),
    ),
    unless(milliseconds, "now", (time) => Number(time) >= from && Number(time) <= to),
  ];
  return (value, origins) => {
    if (origins.length > 0)
      return origins.some((origin) => serials.get(origin)?.has(value)) ? value : "a new number";
    return replace.reduce((text, one) => one(text), value);
  };
}
