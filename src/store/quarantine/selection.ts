import { numberArray } from "../array.ts";
import { onlyValue, query, type StoreCore } from "../connection.ts";
import { isRowId } from "../safe-text.ts";
import {
  canBeDecided,
  filterValues,
  matchesRoute,
  type DecisionKind,
  type QuarantineFilter,
} from "./quarantine-filter.ts";
import { readRouteNames, routeValue } from "../queue/route-names.ts";
import { sourceColumn } from "./quarantine-row.ts";
import { encodedAdvice, type Decoding } from "../decoded-values.ts";

/** A filter that can also name its rows. */
export interface Selection extends QuarantineFilter {
  /** Only these rows. An empty list matches nothing. */
  readonly ids?: readonly string[] | undefined;
}

/** The condition for `ids`, which are in this parameter. */
export const hasId = (parameter: string): string =>
  `(${parameter}::text is null or q.id = any (${parameter}::text::bigint[]))`;

/** The parameter of `hasId`. */
export const idsValue = ({ ids }: Selection): string | undefined => ids && numberArray(ids.filter(isRowId));

/** By quarantine_list, quarantine_group or the primary key. */
const chosenRows = (selection: Selection): string => `
  (select q.id, q.queue, q.position from inbox.quarantine q
    where ${canBeDecided} and ${hasId("$14")} and ${matchesRoute(selection, "$16")} limit $15::text::int) chosen`;

interface Counting {
  readonly kind: DecisionKind;
  readonly most?: number | undefined;
  readonly decoding?: Decoding;
}

const chosenValues = async (
  store: StoreCore,
  selection: Selection,
  { kind, most, decoding }: Counting,
): Promise<readonly unknown[]> => [
  ...filterValues(store, selection, decoding),
  kind,
  idsValue(selection),
  most?.toString(),
  await routeValue(store, selection.route),
];

/** The ids of the open rows that a decision can reach, up to `most`. */
export async function selectedIds(
  store: StoreCore,
  selection: Selection,
  counting: Counting,
): Promise<readonly string[]> {
  const sql = `select string_agg(id::text, ',') from ${chosenRows(selection)}`;
  const values = await chosenValues(store, selection, counting);
  return (await onlyValue<string | undefined>(query(store, sql, values)))?.split(",") ?? [];
}

/** Counts those rows for each route. Those without a route are left out. */
export async function countByRoute(
  store: StoreCore,
  selection: Selection,
  counting: Counting,
): Promise<ReadonlyMap<string, number>> {
  const names = await readRouteNames(store);
  const counts = new Map<string, number>();
  if (names.all.length === 0) return counts;
  const sql = `
select q.queue as consumer, ${sourceColumn}, count(*)::int as count
  from (select * from ${chosenRows(selection)}) q
 group by 1, 2 order by 3 desc, 2`;
  const values = await chosenValues(store, selection, counting);
  for (const row of await query<{ consumer: string; source: string; count: number }>(store, sql, values)) {
    const route = names.of(row);
    if (route !== undefined) counts.set(route, (counts.get(route) ?? 0) + row.count);
  }
  return counts;
}

/** Counts the rows that a list shows and a decision leaves out, because they match only by their decoded values. */
export async function countEncoded(store: StoreCore, selection: Selection): Promise<number> {
  const { producer, messageId, type, key } = selection;
  if ((producer ?? messageId ?? type ?? key) === undefined) return 0;
  const listed = await selectedIds(store, selection, { kind: "discard", decoding: "possible" });
  const reached = await selectedIds(store, selection, { kind: "discard" });
  return Math.max(listed.length - reached.length, 0);
}

/** The sentences for the result of `countEncoded`. */
export const encodedText = (count: number): string =>
  `Entries that are left out, because they have the value only encoded as JSON: ${count.toLocaleString("en-US")}. ${encodedAdvice}.`;
