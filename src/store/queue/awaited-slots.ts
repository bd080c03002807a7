import { textArray } from "../array.ts";
import { onlyValue, queryByIndex, type StoreCore } from "../connection.ts";

/** By `slot_pkey`, and by `worker_pkey` for each slot that a take has asked for. */
const awaitsSql = `
select exists (
  select from inbox.slot s
   where s.queue = $1::text and s.wanted_for && $2::text::text[]
     and case when s.leased_until is null then s.wanted_until > statement_timestamp()
              else s.leased_until > statement_timestamp()
                   and (select w.report -> 'isBrief' = 'false' and not w.report -> 'takes' ?| $2::text::text[] from inbox.worker w
                         where w.id = s.worker_id and w.queue = s.queue and w.source = '') end) as awaits`;

/** Whether these sources have asked for a slot that a service of other routes leases, or has just left to them. */
export const awaitsSlot = (store: StoreCore, queue: string, sources: readonly string[]): Promise<boolean> =>
  onlyValue(queryByIndex(store, awaitsSql, [queue, textArray(sources)]));
