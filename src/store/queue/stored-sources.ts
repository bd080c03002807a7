import { queryWithoutSort, type StoreCore } from "../connection.ts";
import { waitingSources } from "./routes.ts";

/** By `quarantine_list`. */
const quarantinedSql = `
select distinct w.source as name
  from (select q.position from inbox.quarantine q where q.queue between $1::text and $1::text and q.status = 'open' order by q.queue, q.id) q
 cross join lateral (select w.source from inbox.waiting w where w.position = q.position offset 0) w`;

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export async function storedSources(store: StoreCore, consumer: string): Promise<readonly string[]> {
  // Citus refuses `waiting_sources` in a statement that also reads a table.
  const waiting = await waitingSources(store, consumer);
  const quarantined = await queryWithoutSort<{ readonly name: string }>(store, quarantinedSql, [consumer]);
  return [...new Set([...waiting, ...quarantined.map(({ name }) => name)])].sort();
}
