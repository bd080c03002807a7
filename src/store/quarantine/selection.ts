import { numberArray } from "../array.ts";
import { query, type StoreCore } from "../connection.ts";
import { isRowId } from "../safe-text.ts";
import { canBeDecided, filterValues, type DecisionKind, type QuarantineFilter } from "./quarantine-filter.ts";

/** A filter that can also name its rows. */
export interface Selection extends QuarantineFilter {
  /** Only these rows. An empty list matches nothing. */
  readonly ids?: readonly string[] | undefined;
}

/** How many rows were counted, and a checksum that tells them from as many others. */
export interface Counted {
  readonly count: number;
  readonly checksum: string;
}

/** The condition for `ids`, which are in this parameter. */
export const hasId = (parameter: string): string =>
  `(${parameter}::text is null or q.id = any (${parameter}::text::bigint[]))`;

/** The parameter of `hasId`. */
export const idsValue = ({ ids }: Selection): string | undefined => ids && numberArray(ids.filter(isRowId));

/** The columns of `Counted`, from rows with an `id`. */
export const countedColumns = `count(*)::int as count,
       encode(sha256(convert_to(coalesce(string_agg(id::text, ',' order by id), ''), 'utf8')), 'hex') as checksum`;

/** By quarantine_list, quarantine_group or the primary key. */
const countSql = `
select ${countedColumns}
  from (select q.id from inbox.quarantine q where ${canBeDecided} and ${hasId("$14")} limit $15::text::int) chosen`;

/** Counts the open rows that a decision can reach. Counting ends at `most`. */
export async function countSelection(
  store: StoreCore,
  selection: Selection,
  { kind, most }: { readonly kind: DecisionKind; readonly most?: number | undefined },
): Promise<Counted> {
  const values = [...filterValues(store, selection), kind, idsValue(selection), most?.toString()];
  const [counted] = await query<Counted>(store, countSql, values);
  return counted!;
}
