import { textArray } from "../array.ts";
import { noneIfForbidden, queryByIndex, type StoreCore } from "../connection.ts";
import { readRouteNames } from "./route-names.ts";

/**
 * By worker_open, waiting_spared and route_tally_pkey. It has the three signs by which a consumer is failing: a living process says so,
 * messages are spared, or calls fail. The counts of calls only decide if no living process has.
 */
const failingSql = `
with said as (
  select unnest(w.failing_routes) as route from inbox.worker w
   where w.queue = $1::text and w.closed_at is null and w.lease_until > statement_timestamp()
), spared as (
  select s.source from inbox.waiting s
   where s.queue = $1::text and s.state = 'scheduled' and s.last_code = 'consumer-failing' limit 10000
), recent as (
  select t.source, t.outcome, t.last_at, t.latest from inbox.route_tally t
   where t.consumer = $1::text and t.source = any ($2::text::text[]) and t.hour > statement_timestamp() - interval '2 hours'
), called as (
  select f.source from recent f cross join unnest(f.latest) as at
   where f.outcome = 'failed' and at > statement_timestamp() - interval '5 minutes'
     and not exists (select from recent a
                      where a.source = f.source and a.outcome = 'applied' and a.last_at - interval '5 seconds' > at)
     and not exists (select from said)
   group by f.source having count(*) >= 3
)
select distinct n.route
  from unnest($2::text::text[], $3::text::text[]) as n (source, route)
 where n.route in (select route from said) or n.source in (select source from spared) or n.source in (select source from called)
 order by n.route`;

/** Finds the routes that make a consumer failing. Empty if no process has reported its routes. */
export async function failingRoutes(store: StoreCore, consumer: string): Promise<readonly string[]> {
  const names = (await readRouteNames(store)).all.filter((name) => name.consumer === consumer);
  if (names.length === 0) return [];
  // A role with rights on only some tables still sees that the consumer is failing.
  const rows = await queryByIndex<{ readonly route: string }>(store, failingSql, [
    consumer,
    textArray(names.map(({ source }) => source)),
    textArray(names.map(({ route }) => route)),
  ]).catch(noneIfForbidden);
  return rows.map(({ route }) => route);
}

/** Whether a failing consumer has a route that is not failing. `routes` may include those of other consumers. */
export const failsOnlyInPart = (
  {
    consumer,
    failingRoutes: failing,
  }: { readonly consumer: string; readonly failingRoutes?: readonly string[] | undefined },
  routes: readonly { readonly consumer: string; readonly route: string }[],
): boolean =>
  failing !== undefined && routes.some((one) => one.consumer === consumer && !failing.includes(one.route));
