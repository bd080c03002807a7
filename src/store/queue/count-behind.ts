import { onlyValue, query, type StoreCore } from "../connection.ts";

/** By primary keys and waiting_line. A conflicting or late copy does not hold its key. */
const behindSql = `
select count(*)::int as count
  from (select from inbox.quarantine q
          join inbox.waiting own on own.position = q.position and own.holds_key
          join inbox.waiting w on w.holds_key and w.state = 'behind' and w.queue = own.queue and w.slot + 0 = own.slot and w.tenant = own.tenant
                              and w.message_key = own.message_key and w.position > own.position
         where q.id = $1::text::bigint
         limit $2::int) w`;

/** How many later messages or effects wait for an entry of quarantine. Counts up to `most`. */
export const countBehind = (store: StoreCore, entryId: string, most: number): Promise<number> =>
  onlyValue(query(store, behindSql, [entryId, most]));
