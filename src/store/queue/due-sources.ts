import { textArray } from "../array.ts";
import { columnOf, queryOften, type StoreCore } from "../connection.ts";

/** The rows `w` of the source `n.name` in the queue `$1`, as `waiting_source` has them. */
export const ofSource = `from inbox.waiting w
                 where w.queue = $1::text and w.source = n.name and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')`;

/**
 * One probe of `waiting_source` for each source. For a source with messages, one of `waiting_spared`, and two more for each slot: a ready
 * message has no `due_at`. By `parked_key_due` and `waiting_line` for each parked key that is due.
 */
const dueSql = `
select n.name from unnest($2::text::text[]) as n (name)
 where case when (select true ${ofSource} order by w.slot, w.due_at limit 1)
            then (select true from inbox.waiting w
                   where w.queue = $1::text and w.state = 'scheduled' and w.last_code = 'consumer-failing' and w.source = n.name limit 1)
              or exists (select from generate_series(0, 63) s (slot)
                          where (select true ${ofSource} and w.slot = s.slot and w.due_at is null limit 1)
                             or (select true ${ofSource} and w.slot = s.slot and w.due_at <= statement_timestamp() limit 1))
       end
union
select head.source
  from (select k.* from inbox.parked_key k
         where k.queue = $1::text and k.due_at < 'infinity' and k.due_at <= statement_timestamp() order by k.slot, k.due_at) k
 cross join lateral (select w.source from inbox.waiting w
                      where w.queue = k.queue and w.message_key = k.message_key and w.tenant between k.tenant and k.tenant and w.holds_key
                        and w.state <> 'ready'
                      order by w.tenant, w.position limit 1) head`;

/** Finds the sources whose workers have something to do now: a message is due, is next in its line, or waits for a broken handler. */
export const dueSources = async (
  store: StoreCore,
  consumer: string,
  among: readonly string[],
): Promise<readonly string[]> => columnOf("name", queryOften(store, dueSql, [consumer, textArray(among)]));
