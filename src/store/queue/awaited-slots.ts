import { textArray } from "../array.ts";
import { onlyValue, queryByIndex, type StoreCore } from "../connection.ts";
import { ofSource } from "./due-sources.ts";

/** By `slot_pkey`, and `worker_pkey` for each leased slot. Two probes of `waiting_source` for each source and slot of such a service. */
const awaitsSql = `
select exists (
  select from (select s.slot from inbox.slot s
                where s.queue = $1::text
                  and case when s.leased_until is null then s.wanted_until > statement_timestamp() and s.wanted_for && $2::text::text[]
                           else s.leased_until > statement_timestamp()
                                and (select w.report -> 'isBrief' = 'false' and not w.report -> 'takes' ?| $2::text::text[]
                                       from inbox.worker w where w.id = s.worker_id and w.queue = s.queue and w.source = '') end
               offset 0) s
   cross join unnest($2::text::text[]) as n (name)
   where (select true ${ofSource} and w.slot = s.slot and w.due_at is null limit 1)
      or (select true ${ofSource} and w.slot = s.slot and w.due_at <= statement_timestamp() limit 1)) as awaits`;

/** Whether a message of these sources is due in a slot that a service of other routes leases, or has just left to them. */
export const awaitsSlot = (store: StoreCore, queue: string, sources: readonly string[]): Promise<boolean> =>
  onlyValue(queryByIndex(store, awaitsSql, [queue, textArray(sources)]));
