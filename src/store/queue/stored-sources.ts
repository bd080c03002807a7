import { query, type StoreCore } from "../connection.ts";

/** By `waiting_source`, and by the index of the open entries in quarantine. */
const storedSql = `
select name from inbox.waiting_sources($1::text) as s (name)
 union
select w.source from inbox.quarantine q join inbox.waiting w on w.position = q.position
 where q.queue = $1::text and q.status = 'open'
 order by 1`;

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export const storedSources = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await query<{ readonly name: string }>(store, storedSql, [consumer])).map(({ name }) => name);
