import { onlyValue, query, type StoreCore } from "../connection.ts";

/** By primary keys and `attempt_digest`. The same evidence makes `cancel` answer `may-have-been-sent`. */
const arrivedSql = `
select exists (select from inbox.quarantine q join inbox.attempt a on a.digest = q.digest
                where q.id = $1::text::bigint and inbox.is_unclear(a.outcome, a.code, a.result))
    or exists (select from inbox.quarantine q
                 join inbox.waiting w on w.position = q.position
                 join inbox.slot s on s.queue = w.queue and s.slot = w.slot
                where q.id = $1::text::bigint and (q.code = 'crashed' or w.position = any (s.lost)))`;

/** Whether an attempt to send the effect of this entry may have arrived. */
export const mayHaveArrived = (store: StoreCore, entry: string): Promise<boolean> =>
  onlyValue(query(store, arrivedSql, [entry]));
