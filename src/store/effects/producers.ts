// Consumers may give different destinations the same name. So each producer has its own slots in a destination's queue, and a relay
// takes only from those of its own producer.
import { textArray } from "../array.ts";
import { queryByIndex, queryCommitted, type StoreCore } from "../connection.ts";
import { destinationQueue } from "../queue/queue-name.ts";
import { openSlots } from "../queue/slots.ts";
import { isLiveSchedule } from "../workers/schedule.ts";

/** One producer's part of a destination's queue. It stands for the queue where a relay looks for work, and takes it. */
export const ownQueue = (destination: string, producer: string): string =>
  `${destinationQueue(destination)}\x01${producer}`;

/**
 * A row `q` for each `ownQueue` in an array, with its `name`, its `queue`, and its slots from `low` to `high`. For any other queue, and
 * for a producer that has no slots yet, those are all slots. By `producer_slots_pkey`.
 */
export const ownSlots = (names: string): string => `(
  select n.name, split_part(n.name, chr(1), 1) as queue, coalesce(p.first_slot, 0) as low, coalesce(p.first_slot + 63, 32767) as high
    from unnest(${names}) as n (name)
    left join inbox.producer_slots p on p.queue = split_part(n.name, chr(1), 1) and p.queue || chr(1) || p.producer = n.name) q`;

/** The numbers of all slots of a queue, as `s.slot`. */
export const allSlots = (queue: string): string =>
  `generate_series(0, (select coalesce(max(p.first_slot), 0) + 63 from inbox.producer_slots p where p.queue = ${queue})) s (slot)`;

/** The tenant of the row `k` of `parked_key`, without what the SQL function `parked_tenant` has added. */
export const parkedTenant = "substr(k.tenant, length(inbox.parked_tenant('', k.slot)) + 1)";

const openSql = `
select split_part(n.name, chr(1), 1) as queue, (inbox.own_slots(n.name, null)).low from unnest($1::text::text[]) as n (name)`;

/** Makes the slots of each `ownQueue`. Twice is harmless. */
export async function openOwnSlots(store: StoreCore, names: readonly string[]): Promise<void> {
  const rows = await queryCommitted<{ queue: string; low: number }>(store, openSql, [
    textArray(names.toSorted()),
  ]);
  await openSlots(
    store,
    rows.map(({ queue }) => queue),
    rows.map(({ low }) => low),
  );
}

/** A producer whose effects wait for a destination, and for which no relay is running. */
export interface Unserved {
  readonly destination: string;
  readonly producer: string;
  /** Whether another producer has a destination of this name. */
  readonly isShared: boolean;
}

/** By `producer_slots_pkey`, `waiting_ready`, `waiting_scheduled` and `effect_bundle_pkey`. A relay of 0.12.0 names no producer, and serves all. */
const unservedSql = `
with relays as materialized (
  select r.queue, r.report ->> 'producer' as producer from inbox.worker r
   where starts_with(r.queue, '>') and (r.closed_at is null and r.lease_until > statement_timestamp() or ${isLiveSchedule("r")})
  union all select q.queue, substr(q.name, length(q.queue) + 2) from ${ownSlots("$1::text::text[]")}
), slots as materialized (
  select p.queue, p.first_slot from inbox.producer_slots p union select u.queue, 0 from (select u.queue from inbox.unsorted_queue u limit 1000) u
), waiting as (
  select p.queue, w.producer from slots p cross join lateral (
    (select w.producer from inbox.waiting w
      where w.queue = p.queue and w.state = 'ready' and w.slot between p.first_slot and p.first_slot + 63 order by w.slot, w.position limit 1)
    union all
    (select w.producer from inbox.waiting w
      where w.queue = p.queue and w.state = 'scheduled' and w.slot between p.first_slot and p.first_slot + 63 order by w.slot, w.due_at limit 1)) w
  union
  select b.queue, (b.producers::text[])[1] from (select b.queue, b.producers from inbox.effect_bundle b order by b.queue, b.position limit 100) b
)
select substr(w.queue, 2) as destination, w.producer,
       exists (select from relays r where r.queue = w.queue) or exists (select from slots p where p.queue = w.queue and p.first_slot > 0) as "isShared"
  from waiting w left join inbox.producer_slots own on own.queue = w.queue and own.producer = w.producer
 where not exists (select from relays r left join inbox.producer_slots p on p.queue = r.queue and p.producer = r.producer
                    where r.queue = w.queue and (coalesce(r.producer = w.producer, true) or p.first_slot = own.first_slot))
 order by 1, 2`;

/** Lists the producers whose effects wait, and that no relay or schedule serves. `starting`: the `ownQueue`s of a relay that has not reported yet. */
export const listUnserved = (
  store: StoreCore,
  starting: readonly string[] = [],
): Promise<readonly Unserved[]> => queryByIndex<Unserved>(store, unservedSql, [textArray(starting)]);
