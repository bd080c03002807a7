import { onlyValue, query, type StoreCore } from "../connection.ts";
import { pagesIn, pagesOf, type CleanupJob, type Range } from "./delete-part.ts";

/** How many pages a row of `ledger_stretch` describes. Parts begin and end at multiples of it. */
export const pagesPerStretch = 16;

/** Times without progress that no window reaches back to any more. */
const trimStopsSql = `
update inbox.source s
   set stopped = s.stopped * tstzmultirange(tstzrange(kept.since, null))
  from (select r.consumer, min(r.deleted_to) as since
          from inbox.retention r where r.window_ms is not null group by r.consumer) kept
 where kept.consumer = s.consumer and lower(s.stopped) < kept.since`;

/** By primary key. No row if the table is empty. */
const fileSql = `
select pg_relation_filenode(m.tableoid)::text as file, ${pagesIn("m")} as pages
  from inbox.message m order by m.digest limit 1`;

/** The table was rewritten or rotated, so the notes describe other pages. */
const dropNotesSql = `
with rewritten as (
  update inbox.housekeeping h set ledger_file = $1::text::oid
   where h.task = 'messages' and h.ledger_file is distinct from $1::text::oid
  returning 1
)
delete from inbox.ledger_stretch where exists (select from rewritten)`;

/** A note for each stretch that is new. Notes behind the end of a table that shrank are deleted. */
const addNotesSql = `
with added as (
  insert into inbox.ledger_stretch (first_page, consumer, oldest)
  select page, '', '-infinity' from generate_series(0, $1::float8::bigint - 1, ${pagesPerStretch}) as page
   where page not in (select l.first_page from inbox.ledger_stretch l where l.consumer = '')
  on conflict do nothing
)
delete from inbox.ledger_stretch where first_page >= $1::float8::bigint`;

/** Reads about 10,000 notes for 10,000,000 messages, once in each run. */
const dueSql = `
with due as (
  select consumer, max(deleted_to) as before from inbox.retention
   where consumer <> '' and deleted_to > '-infinity' group by consumer
)
select l.first_page::float8 as page
  from inbox.ledger_stretch l
 where l.consumer = ''
   and exists (select from due
                 left join inbox.ledger_stretch s on s.first_page = l.first_page and s.consumer = due.consumer
                where coalesce(s.oldest, l.oldest) < due.before)
 order by l.first_page`;

/**
 * By a scan of some pages, because every claim would have to write an index on the time. Responses and failed attempts go by their
 * indexes, and uncounted attempts by a scan of attempt_awaited.
 * Stored messages stay, and so does an applied one that is in conflict with a quarantined one.
 */
const deleteSql = `
with gone as (
  delete from inbox.message m
   where m.ctid >= $1::text::tid and m.ctid < $2::text::tid
     and m.processed_at < (select max(r.deleted_to) from inbox.retention r where r.consumer <> '')
     and m.processed_at < coalesce(
           (select r.deleted_to from inbox.retention r where r.consumer = m.consumer and r.producer = m.producer),
           (select r.deleted_to from inbox.retention r where r.consumer = m.consumer and r.producer = ''))
     and not exists (select from inbox.quarantine q where q.digest = m.digest and q.status || '' = 'open' offset 0)
  returning m.digest, m.consumer
), responses as (
  delete from inbox.response r where r.digest = any (array(select gone.digest from gone))
), attempts as (
  delete from inbox.attempt a where a.digest = any (array(select gone.digest from gone))
), uncounted as (
  delete from inbox.attempt a
   where a.queue = any (array(select distinct gone.consumer from gone)) and a.awaited is not null
     and (a.awaited in (select gone.digest from gone) and a.digest is null) is true
)
select count(*)::int as deleted from gone`;

const forgetNotesSql = `
delete from inbox.ledger_stretch
 where first_page >= $1::float8::bigint and first_page < $2::float8::bigint and consumer <> ''`;

/**
 * Notes what is oldest in these pages now. What is old and stays is looked at again after a window, not in each run: a conflict, or
 * a producer with a longer window.
 */
const noteSql = `
with due as (
  select consumer, max(deleted_to) as before from inbox.retention where consumer <> '' group by consumer
), oldest as (
  select m.consumer, min(case when m.processed_at < due.before then clock_timestamp() else m.processed_at end) as oldest
    from inbox.message m
    left join due on due.consumer = m.consumer
   where m.ctid >= $1::text::tid and m.ctid < $2::text::tid and m.processed_at is not null
   group by m.consumer
  union all
  select '', clock_timestamp()
)
insert into inbox.ledger_stretch as s (first_page, consumer, oldest)
select page, oldest.consumer, oldest.oldest
  from oldest, generate_series($3::float8::bigint, $4::float8::bigint - 1, ${pagesPerStretch}) as page
on conflict (first_page, consumer) do update set oldest = excluded.oldest`;

/** Applied messages that are older than their window, with their responses and failed attempts. */
export async function oldMessages(store: StoreCore): Promise<CleanupJob> {
  await query(store, trimStopsSql);
  const [ledger] = await query<{ readonly file: string; readonly pages: number }>(store, fileSql);
  await query(store, dropNotesSql, [ledger?.file]);
  await query(store, addNotesSql, [ledger?.pages ?? 0]);
  const due = await query<{ readonly page: number }>(store, dueSql);
  return {
    ranges: rangesOf(due.map(({ page }) => page)),
    delete(connection, part) {
      const pages = pagesOf(part);
      const deleted = connection.rows(deleteSql, pages);
      void connection.rows(forgetNotesSql, [part.from, part.to]);
      void connection.rows(noteSql, [...pages, part.from, part.to]);
      return onlyValue(deleted);
    },
  };
}

/** Stretches that follow each other without a gap are one range. */
export function rangesOf(firstPages: readonly number[]): readonly Range[] {
  const ranges: Range[] = [];
  for (const page of firstPages) {
    const last = ranges.at(-1);
    const to = page + pagesPerStretch;
    if (last?.to === page) ranges[ranges.length - 1] = { from: last.from, to };
    else ranges.push({ from: page, to });
  }
  return ranges;
}
