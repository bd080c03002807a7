import { queryByIndex, type StoreCore } from "../connection.ts";
import { queueColumns } from "../queue/queue-name.ts";
import { mostLookedUp, shownGroups, type QuarantineGroup } from "./list-quarantine.ts";
import { sourceColumn } from "./quarantine-row.ts";
import { readRouteNames } from "../queue/route-names.ts";

const groupKey = "q.queue, q.code, q.error_group";
const ofGroup = `from inbox.quarantine q where q.status = 'open' and q.queue = g.queue and q.code = g.code and q.error_group = g.error_group`;

/**
 * By quarantine_group: a probe for each group, then its first and last row. It counts the others in the index, and compares their
 * shapes only if the first has a sign that `withoutCodes` may mask. It looks up their sources only if waiting_quarantined has
 * several for the queue. So it is fast however many rows are open.
 */
const openGroupsSql = `
with recursive g as (
  (select ${groupKey} from inbox.quarantine q where q.status = 'open' order by ${groupKey} limit 1)
  union all
  select n.* from g cross join lateral (
    select ${groupKey} from inbox.quarantine q where q.status = 'open' and (${groupKey}) > (g.queue, g.code, g.error_group) order by ${groupKey} limit 1) n
)
select ${queueColumns("g.queue")}, g.code, g.error_group as "group", f.error_shape as error, c.count,
       f.first_failed_at as "firstFailedAt", l.last_failed_at as "lastFailedAt", f.id::text as sample, coalesce(o.sources, s.sources) as sources,
       o.sources is null and s.seen < c.count as "mayHaveOthers",
       f.error_shape <> l.error_shape
         or f.error_shape ~ ('[0-9''=@' || chr(96) || ']') and exists (select from (select q.error_shape ${ofGroup} limit $2::int) r where r.error_shape <> f.error_shape) as differs
  from (select *, count(*) over () as groups from (select * from g limit $1::int) g) g
 cross join lateral (select count(*)::int as count from (select ${ofGroup} order by q.id limit $2::int) r) c
 cross join lateral (
   select q.id, q.error_shape, q.first_failed_at ${ofGroup} order by q.id limit 1) f
 cross join lateral (
   select q.last_failed_at, q.error_shape ${ofGroup} order by q.id desc limit 1) l
 cross join lateral (select case when min(w.source) = max(w.source) then json_build_array(min(w.source)) end as sources
                       from inbox.waiting w where w.queue = g.queue and w.state like 'quarantined%') o
 cross join lateral (
   select coalesce(json_agg(distinct q.source), '[]') as sources, count(*) as seen
     from (select ${sourceColumn} ${ofGroup} and o.sources is null order by q.id desc limit least($2::int, $3::int / g.groups)) q) s
 order by c.count desc, l.last_failed_at desc`;

/**
 * What needs a decision, grouped as by `groupQuarantine`, the largest group first. Counts end at `most`, and there are at most `limit`
 * groups.
 */
export async function openGroups(
  store: StoreCore,
  { limit, most }: { readonly limit: number; readonly most: number },
): Promise<readonly QuarantineGroup[]> {
  const names = await readRouteNames(store);
  const values = [limit, most, names.all.length === 0 ? 0 : mostLookedUp];
  return shownGroups(store, names, await queryByIndex(store, openGroupsSql, values));
}
