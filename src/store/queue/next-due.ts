import { textArray } from "../array.ts";
import { onlyValue, queryByIndex, type StoreCore } from "../connection.ts";

/**
 * Two probes of `waiting_source` for each source and slot: a ready message has no `due_at`. By `waiting_line` for each parked key that
 * is due sooner, because its next message may still be behind one that is done.
 */
const nextDueSql = `
with first as materialized (
  select min(h.at) as at from unnest($2::text::text[]) as n (name) cross join generate_series(0, 63) s (slot) cross join lateral (
    (select w.due_at as at from inbox.waiting w
      where w.queue = $1::text and w.source = n.name and w.slot = s.slot and w.state in ('ready', 'scheduled')
        and not starts_with(w.queue, '>') and w.due_at is not null order by w.due_at limit 1)
    union all
    (select statement_timestamp() from inbox.waiting w
      where w.queue = $1::text and w.source = n.name and w.slot = s.slot and w.state in ('ready', 'scheduled')
        and not starts_with(w.queue, '>') and w.due_at is null limit 1)) h
), times as (
  select at from first union all
  select k.due_at from inbox.parked_key k
   where k.queue = $1::text and k.due_at < 'infinity' and k.due_at < (select coalesce(at, 'infinity') from first)
     and (select w.state = 'behind' and w.source = any ($2::text::text[]) from inbox.waiting w
           where w.queue = k.queue and w.message_key = k.message_key and w.tenant between k.tenant and k.tenant and w.holds_key
           order by w.tenant, w.position limit 1)
)
select (extract(epoch from min(at) - statement_timestamp()) * 1000)::float8 as "dueInMs" from times`;

/** When a waiting message of these sources is due, in milliseconds. Negative: it is overdue. `undefined`: none will be without a decision. */
export const nextDue = (
  store: StoreCore,
  consumer: string,
  sources: readonly string[],
): Promise<number | undefined> => onlyValue(queryByIndex(store, nextDueSql, [consumer, textArray(sources)]));
