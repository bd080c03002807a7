import { textArray } from "../array.ts";
import { queryWithoutSort, type StoreCore } from "../connection.ts";
import { allSlots } from "../effects/producers.ts";
import { openWaiting, waitingColumns, type WaitingRow } from "./list-waiting.ts";
import { queueOf, type QueueFilter } from "./queue-name.ts";
import { readRouteNames } from "./route-names.ts";

/** The first rows of each slot, and of these the first ones. */
const firstOf = (state: string, order: string): string => `
  (select f.position from ${allSlots("$1::text")}
    cross join lateral (select w.position, w.due_at from inbox.waiting w
                         where w.queue = $1::text and w.slot between s.slot and s.slot and w.state = '${state}'
                         order by w.slot, ${order} limit $2::int) f
    order by f.${order} limit $2::int)`;

/** By waiting_ready, waiting_scheduled and waiting_behind, so it is fast however many rows wait. */
const nextSql = `
select ${waitingColumns}
  from inbox.waiting w
 where w.position = any (array(
   ${firstOf("ready", "position")}
   union all ${firstOf("scheduled", "due_at")}
   union all (select b.position from inbox.waiting b
               where b.queue between $1::text and $1::text and b.state = 'behind' order by b.queue, b.position limit $2::int)))
 order by w.state = 'behind', w.due_at nulls first, w.position`;

/** `firstOf` for the sources `$3`. A ready row has no `due_at`. */
const firstOfSources = (due: string): string => `
  (select f.position from unnest($3::text::text[]) n (source) cross join generate_series(0, 63) s (slot)
    cross join lateral (select w.position, w.due_at from inbox.waiting w
                         where w.queue = $1::text and w.source = n.source and w.slot = s.slot and w.due_at is ${due}
                           and w.state in ('ready', 'scheduled') and not starts_with(w.queue, '>')
                         order by w.due_at, w.position limit $2::int) f
    order by f.due_at, f.position limit $2::int)`;

/** `nextSql` for the sources `$3`, by waiting_source. It finds those that wait behind others only among the first 10,000. */
const ofSourcesSql = `
select ${waitingColumns}
  from inbox.waiting w
 where w.position = any (array(
   ${firstOfSources("null")}
   union all ${firstOfSources("not null")}
   union all (select b.position from (select b.queue, b.position, b.source from inbox.waiting b
                                       where b.queue between $1::text and $1::text and b.state = 'behind' order by b.queue, b.position limit 10000) b
               where b.source = any ($3::text::text[]) order by b.queue, b.position limit $2::int)))
 order by w.state = 'behind', w.due_at nulls first, w.position`;

/** Lists the next rows of a queue, or of one of its routes, up to `limit` for each state. Effects in bundles are not among them. */
export async function nextWaiting(
  store: StoreCore,
  filter: QueueFilter & { readonly route?: string | undefined },
  limit: number,
): Promise<readonly WaitingRow[]> {
  const { consumer, route } = filter;
  const values = [queueOf(filter), limit];
  if (route === undefined)
    return openWaiting(store, await queryWithoutSort<WaitingRow>(store, nextSql, values));
  const names = (await readRouteNames(store)).all.filter(
    (one) => one.consumer === consumer && one.route === route,
  );
  const sources = textArray(names.map(({ source }) => source));
  return openWaiting(store, await queryWithoutSort<WaitingRow>(store, ofSourcesSql, [...values, sources]));
}
