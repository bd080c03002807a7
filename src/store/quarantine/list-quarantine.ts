import { onlyValue, query, type StoreCore } from "../connection.ts";
import { withoutCodes } from "../error-shape.ts";
import { queueColumns } from "../queue/queue-name.ts";
import { isRowId, within } from "../safe-text.ts";
import {
  canBeDecided,
  filterValues,
  matchesFilter,
  matchesRoute,
  type DecisionKind,
  type QuarantineFilter,
} from "./quarantine-filter.ts";
import { openErrors, quarantineColumns, sourceColumn, type QuarantineRow } from "./quarantine-row.ts";
import { hasId, idsValue, type Selection } from "./selection.ts";
import { readRouteNames, routeValue, withRoutes, type RouteNames } from "../queue/route-names.ts";

export interface QuarantineListOptions extends QuarantineFilter {
  /** Continue after this row. */
  readonly after?: string | undefined;
  /** The most rows to return. Default 100, at most 1,000. */
  readonly limit?: number | undefined;
}

/** Errors of one queue that look alike: they differ only in numbers, ids and quoted texts. */
export interface QuarantineGroup {
  /** The consumer's name. `undefined` for effects. */
  readonly consumer: string | undefined;
  /** The destination's name. `undefined` for messages. */
  readonly destination: string | undefined;
  /** The routes of its entries. Missing until a route of the consumer has run. */
  readonly routes?: readonly string[] | undefined;
  /** Set if `routes` comes from only some of its entries, because there are very many. */
  readonly mayHaveOthers?: boolean | undefined;
  /** Why it is in quarantine, such as `attempts-exhausted`. */
  readonly code: string;
  /** The group's id, for the filter `group`. */
  readonly group: string;
  /** The error with the differences masked. */
  readonly error: string;
  /** How many entries it has. */
  readonly count: number;
  /** The time of the first failure. */
  readonly firstFailedAt: Date;
  /** The time of the last failure. */
  readonly lastFailedAt: Date;
  /** The id of the oldest row, as an example. */
  readonly sample: string;
}

/** A group as a query finds it. */
export interface FoundGroup extends QuarantineGroup {
  /** Whether the stored shapes of its errors differ. Encrypted shapes always do. */
  readonly differs: boolean;
  /** The sources of the entries that were looked up. */
  readonly sources: readonly string[];
}

/** For how many entries of all groups together the routes are looked up. */
export const mostLookedUp = 10_000;

/** Decrypts the errors of groups, and adds their routes. */
export const shownGroups = async (
  store: StoreCore,
  names: RouteNames,
  groups: readonly FoundGroup[],
): Promise<readonly QuarantineGroup[]> =>
  (await openErrors(store, groups)).map(({ differs, sources, mayHaveOthers, ...group }) => ({
    ...group,
    // A group shows a code only if its entries share it. Otherwise an operator would discard a 503 under the title `HTTP 410`.
    error: differs ? withoutCodes(group.error) : group.error,
    ...names.ofAll(group.consumer, sources),
    ...(mayHaveOthers && names.all.some(({ consumer }) => consumer === group.consumer) && { mayHaveOthers }),
  }));

/** Newest first. Pages go by id, so new rows shift nothing. */
const listSql = (filter: QuarantineFilter): string => `
select ${quarantineColumns}, ${sourceColumn}
  from inbox.quarantine q
  left join inbox.decision d on d.id = q.decision_id
 where ${matchesFilter}
   and ($13::text is null or q.id < $13::text::bigint) and ${hasId("$15")} and ${matchesRoute(filter, "$16")}
 order by q.id desc
 limit $14::int`;

/** One scan of the rows that match. Groups were computed at the insert. Sources are looked up by the primary key of waiting. */
const groupsSql = (filter: QuarantineFilter, hasRoutes: boolean): string => `
select ${queueColumns("g.queue")}, g.code, g.error_group as "group",
       s.error_shape as error, g.rows as count, g.first_failed_at as "firstFailedAt", g.last_failed_at as "lastFailedAt",
       g.sample::text as sample, g.differs, g.rows > g.share as "mayHaveOthers",
       (select coalesce(json_agg(distinct w.source), '[]') from inbox.waiting w where w.position = any (g.positions[1:g.share])) as sources
  from (select q.queue, q.code, q.error_group, count(*)::int as rows, min(q.first_failed_at) as first_failed_at,
               max(q.last_failed_at) as last_failed_at, min(q.id) as sample,
               min(q.error_shape collate "C") <> max(q.error_shape collate "C") as differs,
               ${hasRoutes ? "array_agg(q.position)" : "null::bigint[]"} as positions,
               (${mostLookedUp} / least(count(*) over (), $13::int))::int as share
          from inbox.quarantine q
         where ${matchesFilter} and ${matchesRoute(filter, "$14")}
         group by q.queue, q.code, q.error_group
         order by count(*) desc, max(q.last_failed_at) desc
         limit $13::int) g
  join inbox.quarantine s on s.id = g.sample
 order by g.rows desc, g.last_failed_at desc`;

const countSql = (filter: QuarantineFilter): string => `
select count(*)::int as count from inbox.quarantine q where ${canBeDecided} and ${matchesRoute(filter, "$14")}`;

/** All rows of one message or effect, oldest first, by quarantine_digest and quarantine_repaired. */
export const historySql = `
select ${quarantineColumns}, ${sourceColumn}
  from inbox.quarantine q
  left join inbox.decision d on d.id = q.decision_id
 where q.digest = $1::text::uuid or q.repaired_digest = $1::text::uuid
 order by q.id`;

/** Rows of quarantine, newest first. */
export async function listQuarantine(
  store: StoreCore,
  { after, limit = 100, ...filter }: QuarantineListOptions & Selection,
): Promise<readonly QuarantineRow[]> {
  if (after !== undefined && !isRowId(after)) return [];
  const values = [...filterValues(store, filter, "possible"), after, within(limit, 1_000), idsValue(filter)];
  const route = await routeValue(store, filter.route);
  const rows = await query<QuarantineRow>(store, listSql(filter), [...values, route]);
  return withRoutes(store, await openErrors(store, rows));
}

/** Errors that look alike, the largest group first. */
export async function groupQuarantine(
  store: StoreCore,
  filter: QuarantineFilter,
  limit: number,
): Promise<readonly QuarantineGroup[]> {
  const names = await readRouteNames(store);
  const values = [
    ...filterValues(store, filter, "possible"),
    within(limit, 10_000),
    await routeValue(store, filter.route),
  ];
  return shownGroups(store, names, await query(store, groupsSql(filter, names.all.length > 0), values));
}

/** How many rows match. With a decision: how many of them it can reach. */
export async function countQuarantine(
  store: StoreCore,
  filter: QuarantineFilter,
  decision: DecisionKind | undefined,
): Promise<number> {
  const decoding = decision === undefined ? "possible" : "declared";
  const values = [...filterValues(store, filter, decoding), decision, await routeValue(store, filter.route)];
  return onlyValue(query(store, countSql(filter), values));
}
