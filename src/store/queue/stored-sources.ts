import { query, type StoreCore } from "../connection.ts";

/** By `waiting_source`. Citus refuses this function in a statement that also reads a table. */
const waitingSql = `
select name from inbox.waiting_sources($1::text) as s (name)`;

/** By the index of the open entries in quarantine. */
const quarantinedSql = `
select distinct w.source as name
  from (select q.position from inbox.quarantine q where q.queue between $1::text and $1::text and q.status = 'open' order by q.queue, q.id) q
 cross join lateral (select w.source from inbox.waiting w where w.position = q.position offset 0) w`;

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export async function storedSources(store: StoreCore, consumer: string): Promise<readonly string[]> {
  const names = new Set<string>();
  for (const sql of [waitingSql, quarantinedSql])
    for (const { name } of await query<{ readonly name: string }>(store, sql, [consumer])) names.add(name);
  return [...names].sort();
}
