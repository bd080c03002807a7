import { query, type StoreCore } from "../connection.ts";
import { isStalled } from "../sources/list-sources.ts";

/** How long the ids of a consumer, or of one of its producers, are kept, and what can be deleted now. */
export interface RetentionRow {
  /** The consumer's name. */
  readonly consumer: string;
  /** `undefined`: all producers that have no row. */
  readonly producer: string | undefined;
  /** `undefined`: nothing is deleted any more. */
  readonly windowMs: number | undefined;
  /** Messages that were applied before this time may be deleted already. */
  readonly deletedTo: Date | undefined;
  /** A message that was sent before this time and is not in the ledger is `late`. */
  readonly horizon: Date | undefined;
  /** Sources that make no progress. Nothing is deleted until they do. An empty name: no process uses the consumer. */
  readonly waitsFor: readonly string[];
  /** Those of them that no process has read for over a day. */
  readonly gone: readonly string[];
  /** Messages that were applied before this time are older than the window, by the clock of every source. */
  readonly before: Date | undefined;
  /** How long ago the oldest message should have been deleted, in milliseconds. 0: nothing is left over. */
  readonly overdueMs: number;
}

/**
 * Goes back from what a source has settled by the window, and further by each time without progress on the way. The slowest source
 * decides. Any use of a consumer counts as a source if it has no other. Without any, it was retired. Counts in seconds, because a day of a time zone is not always 24 hours. Reads few rows, and the notes about pages of
 * the ledger.
 */
const listSql = `
with kept as (
  select r.consumer, r.producer, r.window_ms, r.deleted_to, r.horizon,
         coalesce(json_agg(s.source order by s.source) filter (where ${isStalled}), '[]') as waits_for,
         coalesce(json_agg(s.source order by s.source) filter (where s.source <> '' and s.advanced_at < clock_timestamp() - interval '1 day'
                    and not exists (select from inbox.worker w
                                     where w.queue = s.consumer and w.source = s.source and w.lease_until >= clock_timestamp())),
                  '[]') as gone,
         case when count(s.source) = 0 then clock_timestamp() - make_interval(secs => r.window_ms::float8 / 1000)
              when bool_and(back.before >= s.since) then min(back.before) end as before
    from inbox.retention r
    left join inbox.source s on s.consumer = r.consumer
          and (s.source <> '' or not exists (select from inbox.source o where o.consumer = r.consumer and o.source <> ''))
    left join lateral (
      select s.caught_up_at - make_interval(secs => r.window_ms::float8 / 1000
               + coalesce(sum(stop.seconds) filter (where stop.progress * 1000 < r.window_ms), 0)::float8) as before
        from (select extract(epoch from upper(t) - lower(t)) as seconds,
                     extract(epoch from s.caught_up_at - upper(t))
                       - coalesce(sum(extract(epoch from upper(t) - lower(t)))
                           over (order by upper(t) desc rows between unbounded preceding and 1 preceding), 0) as progress
                from unnest(s.stopped) as t) stop
    ) back on true
   where r.consumer not in ('', '>') and ($1::text is null or r.consumer = $1::text)
   group by r.consumer, r.producer
)
select k.consumer, nullif(k.producer, '') as producer, k.window_ms::float8 as "windowMs",
       nullif(k.deleted_to, '-infinity') as "deletedTo", nullif(k.horizon, '-infinity') as horizon,
       k.waits_for as "waitsFor", k.gone, k.before,
       coalesce((select extract(epoch from k.before - min(l.oldest)) * 1000
                   from inbox.ledger_stretch l
                  where l.consumer = k.consumer and l.oldest > '-infinity' and l.oldest < k.before), 0)::float8 as "overdueMs"
  from kept k
 order by k.consumer, k.producer`;

/** Everything that is set for consumers, or for one of them. */
export const listRetention = (store: StoreCore, consumer?: string): Promise<readonly RetentionRow[]> =>
  query<RetentionRow>(store, listSql, [consumer]);

/** The horizon of a producer among the rows of one consumer, in milliseconds since 1970. `-Infinity` if no id has been deleted. */
export const horizonOf = (rows: readonly RetentionRow[], producer: string): number =>
  (
    rows.find((one) => one.producer === producer) ?? rows.find((one) => one.producer === undefined)
  )?.horizon?.getTime() ?? -Infinity;
