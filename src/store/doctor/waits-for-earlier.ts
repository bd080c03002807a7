import { textArray } from "../array.ts";
import { queryByIndex, type StoreCore } from "../connection.ts";
import { awaitsEarlier, firstOfKey, longestWait } from "../queue/earlier-messages.ts";
import { withRoutes } from "../queue/route-names.ts";
import { mostStuck } from "../stuck/failing.ts";
import { queueNames } from "../stuck/queue-names.ts";

/** Messages from a consumer's own outbox, and the earlier ones that they wait for. */
export interface WaitsForEarlier {
  readonly consumer: string;
  readonly count: number;
  /** For how long the oldest has waited, in milliseconds. */
  readonly forMs: number;
  /** The state, the source and the route of the earlier messages, and the id of the oldest. */
  readonly state: string;
  readonly source: string;
  readonly route?: string | undefined;
  readonly messageId: string;
}

/** By waiting_scheduled, waiting_aside and waiting_behind. Such a message is behind if an earlier one has parked their key. */
const waitsSql = `
select n.queue as consumer, count(*)::int as count, e.state, e.source,
       (extract(epoch from statement_timestamp() - min(w.stored_at)) * 1000)::float8 as "forMs",
       (array_agg(e.message_id order by e.position))[1] as "messageId"
  from unnest($1::text::text[]) as n (queue)
 cross join lateral (
   (select w.* from inbox.waiting w where w.queue = n.queue and ${awaitsEarlier}
       and (select true from generate_series(0, 63) s (slot)
             where (select min(o.due_at) from inbox.waiting o where o.queue = n.queue and o.slot = s.slot and o.state = 'scheduled')
                   <= clock_timestamp() + ${longestWait} limit 1)
     order by w.message_key, w.tenant, w.position + 0 limit ${mostStuck + 1})
   union all
   (select w.* from (select w.* from inbox.waiting w where w.queue = n.queue and w.state = 'behind' order by w.position limit ${mostStuck + 1}) w
     where starts_with(w.producer, '>'))) w
 cross join lateral (select * from (${firstOfKey("true")}) e order by e.position limit 1) e
 group by n.queue, e.state, e.source
 order by n.queue, e.state, e.source`;

/** Finds the messages from their consumers' own outboxes that wait for earlier ones. */
export async function waitsForEarlier(store: StoreCore): Promise<readonly WaitsForEarlier[]> {
  const consumers = (await queueNames(store)).filter((name) => !name.startsWith(">"));
  return withRoutes(store, await queryByIndex<WaitsForEarlier>(store, waitsSql, [textArray(consumers)]));
}
