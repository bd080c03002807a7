import { allSlots } from "../effects/producers.ts";
import { decidedAt, runningQueues } from "./queue-names.ts";

/**
 * What has been ready or due for longest in each slot, and the oldest bundle. By waiting_ready, waiting_scheduled, parked_key_due and
 * effect_bundle_pkey.
 */
export const allHeads = `
select s.slot, h.source, h.digest, h.since from ${allSlots("n.queue")} cross join lateral (
  (select w.source, w.digest, greatest(w.stored_at, w.last_failed_at, ${decidedAt("w.digest")}) as since from inbox.waiting w
    where w.queue = n.queue and w.slot between s.slot and s.slot and w.state = 'ready' order by w.slot, w.position limit 1)
  union all
  (select w.source, w.digest, w.due_at from inbox.waiting w
    where w.queue = n.queue and w.slot = s.slot and w.state = 'scheduled' order by w.due_at limit 1)
  union all
  (select null, null, k.due_at from inbox.parked_key k
    where k.queue = n.queue and k.slot = s.slot and k.due_at < 'infinity' order by k.due_at limit 1)) h
union all
(select null, '', null, b.requested_at from inbox.effect_bundle b where b.queue = n.queue order by b.position limit 1)`;

const ofSource = `from inbox.waiting w
    where w.queue = n.queue and w.source = o.name and w.slot = s.slot and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')`;

/** The same for the messages of some sources, however many of other sources come before them. By waiting_source, parked_key_due and waiting_line. */
export const headsOf = (sources: string): string => `
select s.slot, h.source, h.digest, h.since from generate_series(0, 63) s (slot) cross join unnest(${sources}) o (name) cross join lateral (
  (select w.source, w.digest, greatest(w.stored_at, w.last_failed_at, ${decidedAt("w.digest")}) as since ${ofSource}
      and w.due_at is null order by w.due_at, w.position limit 1)
  union all
  (select w.source, w.digest, w.due_at ${ofSource} and w.due_at is not null order by w.due_at, w.position limit 1)) h
union all
select k.slot, null, null, k.due_at
  from (select k.* from inbox.parked_key k where k.queue = n.queue and k.due_at < 'infinity' order by k.slot, k.due_at) k
 where (select w.source from inbox.waiting w
         where w.queue = k.queue and w.message_key = k.message_key and w.tenant between k.tenant and k.tenant and w.holds_key
           and w.state <> 'ready'
         order by w.tenant, w.position limit 1) = any (${sources})`;

/** Whether anything of the queue had an outcome after the cut. By tally_pkey and worker_open. */
const hasSettled = `(
  exists (select from inbox.tally t
           where t.minute > cut.at - interval '1 minute' and t.consumer = h.queue and t.last_at > cut.at
             and t.outcome not in ('stored', 'duplicate'))
  or exists (select from inbox.worker r
              where r.queue = h.queue and r.closed_at is null and r.lease_until > statement_timestamp()
                and (r.report ->> 'lastSentMs')::float8 < $2::float8))`;

/**
 * Whether the slot `s` has had its first row in hand since before the cut, while no other slot was taken. Its top-ups then say nothing
 * about that row. By the primary keys.
 */
const isOnlyToppedUp = `(
  s.leased_until is not null and s.first_taken_at <= cut.at
  and exists (select from inbox.waiting f where f.position = s.in_hand[1] offset 0)
  and not exists (select from inbox.slot o where o.queue = s.queue and o.slot <> s.slot and o.taken_at > cut.at offset 0))`;

/**
 * An archive stores the messages of a source, and has never had a worker. Of a source that has ended, only the route is left.
 * Release 0.1.0 stored only their origin.
 */
const isArchived = `(
  not exists (select from inbox.slot s where s.queue = h.queue)
  and (exists (select from inbox.source o where o.consumer = h.queue and o.source = h.source and o.source <> '')
       or exists (select from inbox.route r where r.consumer = h.queue and r.source = h.source and not r.bound)
       or h.source = '' and exists (select from inbox.message m where m.digest = h.digest and m.origin is not null offset 0)))`;

/**
 * The sources of the queues `$1` with something that has been ready for longer than `$2` milliseconds. `drains`: a worker has taken
 * from one of their slots meanwhile, or still holds one and gets on.
 */
export const overdueSql = (heads: string): string => `
select h.queue, h.source, h.slot / 64 * 64 as first_slot, (extract(epoch from statement_timestamp() - min(h.since)) * 1000)::float8 as for_ms,
       bool_or(exists (select from inbox.slot s
                        where s.queue = h.queue and s.slot = coalesce(h.slot, s.slot)
                          and case when ${isOnlyToppedUp} then false
                                   else s.taken_at > cut.at or (s.leased_until > statement_timestamp() and ${hasSettled}) end)) as drains
  from (select statement_timestamp() - $2::float8 * interval '1 millisecond' as at) cut
  join (select n.queue, h.slot, h.source, h.digest, greatest(h.since, n.resumed_at) as since
          from ${runningQueues} cross join lateral (${heads}) h) h on h.since < cut.at
 where not ${isArchived}
 group by 1, 2, 3`;
