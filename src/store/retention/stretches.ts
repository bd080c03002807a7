import { query, type StoreCore } from "../connection.ts";
import { pagesIn, pagesOf, type CleanupJob } from "./delete-part.ts";
import { pagesPerStretch, rangesOf } from "./old-messages.ts";

/** A table that the cleanup scans in stretches, as it does the ledger. In each expression, `t` is a row, and `$3` is the cut. */
export interface ScannedTable {
  readonly name: "effect" | "timer" | "response" | "attempt" | "quarantine";
  /** The first column of an index. */
  readonly key: string;
  /** SQL: a row needs another look once the cut has passed this time. With a null, that is the time of this run. */
  readonly since: string;
  /** Deletes what is old from page `$1` to page `$2`. It may return a count. */
  readonly deleteSql: string;
}

/** The time before which rows may be old. It is the same for all parts of a run. */
export const cut = "$3::text::timestamptz";

/**
 * By the table's index and stretch_pkey. Notes on another file are void, because the table was rewritten. The last pages are always due,
 * so a small table depends on no note.
 */
const dueSql = ({ name, key }: ScannedTable): string => `
select page::float8, f.file::text, to_json(statement_timestamp()) #>> '{}' as at
  from (select pg_relation_filenode(t.tableoid) as file, ${pagesIn("t")} as pages from inbox.${name} t order by t.${key} limit 1) f
 cross join generate_series(0, f.pages::bigint - 1, ${pagesPerStretch}) as page
  left join (select s.first_page, s.file from inbox.stretch s where s.table_name = '${name}' and s.oldest >= $1::text::timestamptz) young
    on young.first_page = page and young.file = f.file
 where young.file is null or page + ${pagesPerStretch} >= f.pages
 order by page`;

const firstPage = (tid: string): string => `(${tid}::text::point)[0]::bigint`;

/** By a scan of some pages. No note is younger than its run, so rows that come later are looked at within a window. */
const noteSql = ({ name, since }: ScannedTable): string => `
with seen as (
  select ${firstPage("t.ctid")} / ${pagesPerStretch} * ${pagesPerStretch} as page, min(${since}) as oldest
    from inbox.${name} t
   where t.ctid >= $1::text::tid and t.ctid < $2::text::tid and ${cut} is not null
   group by 1
)
insert into inbox.stretch (table_name, first_page, file, oldest)
select '${name}', page, $4::text::oid, least(seen.oldest, $5::text::timestamptz)
  from generate_series(${firstPage("$1")}, ${firstPage("$2")} - 1, ${pagesPerStretch}) as page
  left join seen using (page)
on conflict (table_name, first_page) do update set file = excluded.file, oldest = excluded.oldest`;

/** Deletes from the stretches of a table that may have rows from before a time, and notes what is left in them. */
export async function oldStretches(
  store: StoreCore,
  table: ScannedTable,
  before: string,
): Promise<CleanupJob> {
  const due = await query<{ page: number; file: string; at: string }>(store, dueSql(table), [before]);
  return {
    ranges: rangesOf(due.map(({ page }) => page)),
    async delete(connection, part) {
      const values = [...pagesOf(part), before];
      const gone = connection.rows<{ readonly deleted: number }>(table.deleteSql, values);
      void connection.rows(noteSql(table), [...values, due[0]!.file, due[0]!.at]);
      return (await gone)[0]?.deleted ?? 0;
    },
  };
}
