import { query, type StoreCore } from "../connection.ts";

/** By `waiting_key`. */
const hasWaitingSql = `
select 1 as found
  from inbox.waiting w
 where w.queue = $1::text and w.source = $2::text and w.state = 'ready' and not starts_with(w.queue, '>')
   and w.tenant = $3::text and w.message_key = $4::text
 limit 1`;

/** The messages of one source and key. */
export interface WaitingOf {
  readonly consumer: string;
  readonly source: string;
  readonly tenant: string;
  readonly key: string;
}

/** Whether one of these messages is ready for a worker. */
export async function hasWaiting(
  store: StoreCore,
  { consumer, source, tenant, key }: WaitingOf,
): Promise<boolean> {
  return (await query(store, hasWaitingSql, [consumer, source, tenant, key])).length > 0;
}
