import { query, queryWithoutSort, type StoreCore } from "../connection.ts";

/** By `waiting_source`. Citus refuses this function in a statement that also reads a table. */
const waitingSql = `
select name from inbox.waiting_sources($1::text) as s (name)`;

/** By `quarantine_list`. */
const quarantinedSql = `
select distinct w.source as name
  from (select q.position from inbox.quarantine q where q.queue between $1::text and $1::text and q.status = 'open' order by q.queue, q.id) q
 cross join lateral (select w.source from inbox.waiting w where w.position = q.position offset 0) w`;

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export async function storedSources(store: StoreCore, consumer: string): Promise<readonly string[]> {
  const waiting = await query<{ readonly name: string }>(store, waitingSql, [consumer]);
  const quarantined = await queryWithoutSort<{ readonly name: string }>(store, quarantinedSql, [consumer]);
  return [...new Set([...waiting, ...quarantined].map(({ name }) => name))].sort();
}
