import { queryWithoutSort, type StoreCore } from "../connection.ts";
import { waitingSources } from "./routes.ts";

const quarantined = "inbox.waiting w where w.queue = $1::text and w.state like 'quarantined%'";

/** One probe of `waiting_quarantined` for each source. */
const quarantinedSql = `
with recursive names (name) as (
  (select w.source from ${quarantined} order by w.source limit 1)
  union all
  select (select w.source from ${quarantined} and w.source > n.name order by w.source limit 1) from names n where n.name is not null
)
select n.name from names n where n.name is not null`;

/** The sources under which a consumer's messages are in quarantine. */
export const quarantinedSources = async (store: StoreCore, consumer: string): Promise<readonly string[]> =>
  (await queryWithoutSort<{ name: string }>(store, quarantinedSql, [consumer])).map(({ name }) => name);

/** The sources under which a consumer's messages are ready, scheduled or in quarantine. */
export async function storedSources(store: StoreCore, consumer: string): Promise<readonly string[]> {
  // Citus refuses `waiting_sources` in a statement that also reads a table.
  const waiting = await waitingSources(store, consumer);
  return [...new Set([...waiting, ...(await quarantinedSources(store, consumer))])].sort();
}
