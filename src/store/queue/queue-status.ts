import { queryByIndex, type StoreCore } from "../connection.ts";
import { openErrors } from "../quarantine/quarantine-row.ts";
import { isLiveSchedule, scheduleEvery } from "../workers/schedule.ts";
import { queueColumns } from "./queue-name.ts";

/** How a consumer or a destination is doing, as far as the database knows. Ages are in milliseconds, by its clock. */
export interface QueueStatus {
  /** The consumer's name. `undefined` for effects. */
  readonly consumer: string | undefined;
  /** The destination's name. `undefined` for messages. */
  readonly destination: string | undefined;
  /** Messages or effects that can be processed now. */
  readonly ready: number;
  /** Those that wait for a time: a delay, or the next attempt. */
  readonly scheduled: number;
  /** Those of them whose last attempt failed. */
  readonly failed: number;
  /** Those that wait for an earlier one with the same key. */
  readonly behind: number;
  /** Those that need a decision. */
  readonly quarantined: number;
  /** Keys whose messages wait for one that needs a decision. */
  readonly blockedKeys: number;
  /** The age of the oldest one that waits; `undefined`: none does. */
  readonly oldestMs: number | undefined;
  /** The age of the oldest one that needs a decision. */
  readonly oldestQuarantinedMs: number | undefined;
  /** Running processes of the consumer, or relays that send to the destination. */
  readonly workers: number;
  /** How often scheduled calls serve it, in milliseconds. `undefined`: there are none, or two in a row are missing. */
  readonly calledEveryMs?: number | undefined;
  /** Relays that have paused the destination, because it does not answer. */
  readonly paused: number;
  /** Until the first of them tries again. If no relay is running: until a scheduled call or a new relay may try. */
  readonly pausedForMs: number | undefined;
  /** Set while relays report that effects wait for a rate limit: that of the whole `destination`, or those of some `tenants`. */
  readonly rateLimited?: "destination" | "tenants" | undefined;
  /** Since a relay last reported a confirmed effect. */
  readonly lastSentMs: number | undefined;
  /** The last error of the destination, as relays report it. */
  readonly error: string | undefined;
}

/** Whether neither a process nor a schedule serves a queue. */
export const isUnattended = ({ workers, calledEveryMs }: QueueStatus): boolean =>
  workers === 0 && calledEveryMs === undefined;

/** The tables in which something waits, with the condition of an index that begins with the queue. */
export const waitingLists = {
  ready: "inbox.waiting t where t.state = 'ready'",
  scheduled: "inbox.waiting t where t.state = 'scheduled'",
  behind: "inbox.waiting t where t.state = 'behind'",
  bundled: "inbox.effect_bundle t where true",
};
const lists = { ...waitingLists, open: "inbox.quarantine t where t.status = 'open'" };

/** One probe for each queue, however many rows it has. */
export const queuesIn = ([name, list]: readonly [string, string]): string => `${name} as (
  (select t.queue from ${list} order by t.queue limit 1)
  union all
  select (select t.queue from ${list} and t.queue > n.queue order by t.queue limit 1) from ${name} n where n.queue is not null)`;

/** Sums over the rows of a queue `n`, up to the limit. */
const sumsOf = (list: string, columns: string, sums: string): string =>
  `(select ${sums} from (select ${columns} from ${list} and t.queue = n.queue
     limit ${list === lists.scheduled ? "case when starts_with(n.queue, '>') then $2::int else $1::int end" : "$1::int"}) t)`;

/**
 * By waiting_ready, waiting_scheduled, waiting_behind, effect_bundle_pkey, quarantine_list and parked_key_pkey. Ready rows and
 * entries are counted in their indexes, which does not read the bodies. Effects that are still in bundles count as ready. A relay
 * reports about its destinations every few seconds. An error is over once a later relay has sent something.
 */
const statusSql = `
with recursive ${Object.entries(lists).map(queuesIn).join(", ")}, workers as (
  select w.queue, count(*) filter (where w.alive) as n,
         count(*) filter (where w.alive and (w.report ->> 'pausedForMs')::float8 > w.age) as paused,
         min((w.report ->> 'pausedForMs')::float8 - w.age)
           filter (where w.alive and (w.report ->> 'pausedForMs')::float8 > w.age) as paused_for,
         min((w.report ->> 'lastSentMs')::float8 + w.age) as last_sent,
         min(w.report ->> 'rateLimited') filter (where w.alive) as rate_limited,
         (array_agg(w.report ->> 'lastError' order by w.age)
            filter (where w.report ->> 'lastError' is not null or (not w.alive and w.report ->> 'lastSentMs' is not null)))[1] as error
    from (select w.queue, w.report, w.closed_at is null and w.lease_until > clock_timestamp() as alive,
                 extract(epoch from clock_timestamp() - w.lease_until + interval '30 seconds') * 1000 as age
            from inbox.worker w where w.source = '' and w.queue <> '>') w
   group by w.queue
), schedules as (
  select w.queue, min(${scheduleEvery("w")}) as every_ms from inbox.worker w where ${isLiveSchedule("w")} group by w.queue
), pauses as (
  select split_part(p.queue, chr(1), 1) as queue, max(extract(epoch from p.paused_until - statement_timestamp()) * 1000) as paused_for
    from inbox.breaker p where p.name in ('', 'asked') and p.paused_until > statement_timestamp() group by 1
), names as (
  ${Object.keys(lists)
    .map((name) => `select queue from ${name} where queue is not null`)
    .join(" union ")} union select queue from workers union select queue from schedules
)
select ${queueColumns("n.queue")},
       (r.n + b.n)::float8 as ready, s.n::float8 as scheduled, s.failed::float8 as failed, h.n::float8 as behind, q.n::float8 as quarantined,
       k.n::float8 as "blockedKeys",
       (extract(epoch from clock_timestamp() - least(f.stored_at, b.oldest, s.oldest, l.stored_at)) * 1000)::float8 as "oldestMs",
       (extract(epoch from clock_timestamp() - e.first_failed_at) * 1000)::float8 as "oldestQuarantinedMs",
       coalesce(w.n, 0)::int as workers, coalesce(w.paused, 0)::int as paused, coalesce(w.paused_for, case when coalesce(w.n, 0) = 0 then p.paused_for end)::float8 as "pausedForMs",
       w.last_sent::float8 as "lastSentMs", w.error, c.every_ms as "calledEveryMs",
       case when r.n + b.n + s.n > 0 then w.rate_limited end as "rateLimited"
  from names n
 cross join lateral ${sumsOf(lists.ready, "t.position", "count(*) as n, min(t.position) as first")} r
 cross join lateral ${sumsOf(lists.bundled, "t.size, t.requested_at", "coalesce(sum(t.size), 0) as n, min(t.requested_at) as oldest")} b
 cross join lateral ${sumsOf(lists.scheduled, "t.stored_at, t.last_failed_at", "count(*) as n, count(t.last_failed_at) as failed, min(t.stored_at) as oldest")} s
 cross join lateral ${sumsOf(lists.behind, "t.position", "count(*) as n, min(t.position) as first")} h
 cross join lateral ${sumsOf(lists.open, "t.id", "count(*) as n, min(t.id) as first")} q
 cross join lateral ${sumsOf("inbox.parked_key t where t.due_at = 'infinity'", "t.queue", "count(*) as n")} k
  left join inbox.waiting f on f.position = r.first
  left join inbox.waiting l on l.position = h.first
  left join inbox.quarantine e on e.id = q.first
  left join workers w on w.queue = n.queue
  left join pauses p on p.queue = n.queue
  left join schedules c on c.queue = n.queue
 order by starts_with(n.queue, '>'), n.queue`;

/**
 * One row for each consumer and each destination that has something waiting, or a process running. `most`: where each count ends, so that
 * the answer is fast whatever waits. Ages are then those of the rows that were counted. `mostLater`: the same for scheduled effects.
 */
export const queueStatus = async (
  store: StoreCore,
  most?: number,
  mostLater: number | undefined = most,
): Promise<readonly QueueStatus[]> =>
  openErrors(store, await queryByIndex<QueueStatus>(store, statusSql, [most, mostLater]));
