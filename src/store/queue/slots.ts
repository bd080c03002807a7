import { numberArray, textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import type { Lease } from "./stored-message.ts";

/** By primary key: 64 rows, once for each queue. */
const openSlotsSql = `
insert into inbox.slot (queue, slot)
select q.name, coalesce(q.first, 0) + s.slot from unnest($1::text::text[], $2::text::int[]) as q (name, first)
 cross join generate_series(0, 63) as s (slot)
on conflict (queue, slot) do nothing`;

/**
 * By primary key, locked in one order for all. Renews exactly this lease: another owner's stays as it is, and so does a slot
 * that was given back while this was on its way.
 */
const renewSql = `
with own as materialized (
  select s.queue, s.slot
    from inbox.slot s
    join unnest($2::text::smallint[], $3::text::bigint[]) as d (slot, token) on d.slot = s.slot and d.token = s.lease_token
   where s.queue = $1::text and s.leased_until is not null
   order by s.slot
     for no key update of s
)
update inbox.slot s
   set leased_until = statement_timestamp() + $4::int * interval '1 millisecond'
  from own
 where s.queue = own.queue and s.slot = own.slot
returning s.slot, s.lease_token::text as token`;

/** Makes the slots of these queues, each from its first one on, or from 0. Twice is harmless. */
export async function openSlots(
  store: StoreCore,
  queues: readonly string[],
  firsts: readonly number[] = [],
): Promise<void> {
  await query(store, openSlotsSql, [textArray(queues), numberArray(firsts)]);
}

/** Prolongs leases and resolves with those that are still held. */
export const renew = (
  store: StoreCore,
  queue: string,
  leases: readonly Lease[],
  leaseMs: number,
): Promise<readonly Lease[]> =>
  query<Lease>(store, renewSql, [
    queue,
    numberArray(leases.map(({ slot }) => slot)),
    numberArray(leases.map(({ token }) => token)),
    leaseMs,
  ]);
