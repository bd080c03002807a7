import { query, transaction, type StoreCore } from "../connection.ts";

/** By `waiting_source`. Citus refuses this function in a statement that also reads a table. */
const waitingSql = `
select name from inbox.waiting_sources($1::text) as s (name)`;

/** For one transaction. On a quarantine that it takes for empty, the planner could read the entries of all consumers, and sort them. */
export const noSortSql = "select set_config('enable_sort', 'off', true)";

/** By `quarantine_list`, after `noSortSql`. */
const quarantinedSql = `
select distinct w.source as name
  from (select q.position from inbox.quarantine q where q.queue between $1::text and $1::text and q.status = 'open' order by q.queue, q.id) q
 cross join lateral (select w.source from inbox.waiting w where w.position = q.position offset 0) w`;

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export async function storedSources(store: StoreCore, consumer: string): Promise<readonly string[]> {
  const waiting = await query<{ readonly name: string }>(store, waitingSql, [consumer]);
  const quarantined = await transaction(store, async (connection) => {
    await connection.rows(noSortSql);
    return connection.rows<{ readonly name: string }>(quarantinedSql, [consumer]);
  });
  return [...new Set([...waiting, ...quarantined].map(({ name }) => name))].sort();
}
