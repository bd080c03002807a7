import { textArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { ownSlots } from "../effects/producers.ts";

/** What a queue holds for its workers. */
export interface Backlog {
  readonly queue: string;
  /** When there is something to take, in milliseconds. 0: now. `undefined`: nothing waits, except for a decision. */
  readonly dueInMs: number | undefined;
  /** Whether a sender was told within the last day to deliver a message again. */
  readonly awaitsSender: boolean;
  /** Whether a worker of the queue has ever started. */
  readonly hasSlots: boolean;
}

/**
 * One probe of each index while nothing waits, and otherwise one for each slot: `effect_bundle_pkey`, `waiting_ready`,
 * `waiting_spared`, `waiting_scheduled`, `parked_key_due`, `attempt_awaited` and `slot_pkey`. If the clock went back, it is unknown what
 * is due. It calls no function, because each server process would compile it for each schema. `queues`: as `ownSlots` gives them.
 * `ofReady` is a further condition for a ready row `w`.
 */
export const backlogSql = (queues: string, ofReady = ""): string => `
select q.name as queue,
       case when exists (select from inbox.effect_bundle b where b.queue = q.queue offset 0)
              or exists (select from inbox.cancellation c where c.queue = q.queue and c.slot between q.low and q.high offset 0)
              or starts_with(q.queue, '>') and exists (select from inbox.unsorted_queue u where u.queue = q.queue offset 0)
              or (select true from inbox.waiting w where w.queue = q.queue and w.state = 'ready' and w.slot between q.low and q.high ${ofReady}
                   order by w.slot, w.position limit 1)
              or (select true from inbox.waiting w
                   where w.queue = q.queue and w.state = 'scheduled' and w.last_code = 'consumer-failing' order by w.source limit 1)
            then 0
            when (select true from inbox.waiting w where w.queue = q.queue and w.state = 'scheduled' and w.slot between q.low and q.high
                   order by w.slot, w.due_at limit 1)
              or (select true from inbox.parked_key k where k.queue = q.queue and k.due_at < 'infinity' and k.slot between q.low and q.high
                   order by k.slot, k.due_at limit 1)
            then (select greatest(0, extract(epoch from min(least(
                           (select min(w.due_at) from inbox.waiting w
                             where w.queue = s.queue and w.slot = s.slot and w.state = 'scheduled'),
                           (select min(k.due_at) from inbox.parked_key k
                             where k.queue = s.queue and k.slot = s.slot and k.due_at < 'infinity'),
                           case when s.whole_at > statement_timestamp() then statement_timestamp() end))
                         - statement_timestamp()) * 1000)
                    from inbox.slot s where s.queue = q.queue and s.slot between q.low and q.high)
       end::float8 as "dueInMs",
       exists (select from inbox.attempt a
                where a.queue = q.queue and a.awaited is not null and a.at > statement_timestamp() - interval '1 day') as "awaitsSender",
       exists (select from inbox.slot s where s.queue = q.queue) as "hasSlots"
  from ${queues}`;

/** Finds out with one statement what these queues hold. */
export const readBacklogs = (store: StoreCore, queues: readonly string[]): Promise<readonly Backlog[]> =>
  query<Backlog>(store, backlogSql(ownSlots("$1::text::text[]")), [textArray(queues)]);
