import type { Table, Tables } from "./tables.ts";

type Row = Table["rows"][number];

/** How a table differs from what it should hold. */
export interface Difference {
  readonly table: string;
  /** The columns that differ, as `table.column`, or the table itself if it has more or fewer rows. */
  readonly where: readonly string[];
  /** Rows that are missing, for people. */
  readonly missing: readonly string[];
  /** Rows that should not be there, for people. */
  readonly extra: readonly string[];
}

const mostRows = 3;
const mostCharacters = 200;

/** Compares tables whatever the order of their rows. `except`: tables, or columns as `table.column`. */
export function differencesBetween(
  expected: Tables,
  found: Tables,
  except: ReadonlySet<string> = new Set(),
): readonly Difference[] {
  return [...expected].flatMap(([table, want]) => {
    const got = found.get(table) ?? { ...want, rows: [] };
    if (except.has(table)) return [];
    const compared = want.columns.map((column) => !except.has(`${table}.${column}`));
    const keyOf = (row: Row): string => JSON.stringify(row.filter((_, at) => compared[at]));
    const missing = without(want.rows, got.rows, keyOf);
    const extra = without(got.rows, want.rows, keyOf);
    if (missing.length + extra.length === 0) return [];
    const show = (rows: Table["rows"]): readonly string[] =>
      rows.slice(0, mostRows).map((row) => shown(want.columns, row));
    return [{ table, where: placesOf(table, want, got), missing: show(missing), extra: show(extra) }];
  });
}

/** The rows that `others` does not have, or has less often. */
function without(rows: readonly Row[], others: readonly Row[], keyOf: (row: Row) => string): readonly Row[] {
  const counts = new Map<string, number>();
  for (const row of others) counts.set(keyOf(row), (counts.get(keyOf(row)) ?? 0) + 1);
  return rows.filter((row) => {
    const left = counts.get(keyOf(row)) ?? 0;
    counts.set(keyOf(row), left - 1);
    return left <= 0;
  });
}

function placesOf(table: string, want: Table, got: Table): readonly string[] {
  if (want.rows.length !== got.rows.length) return [table];
  const valuesAt = ({ rows }: Table, at: number): string => JSON.stringify(rows.map((row) => row[at]).sort());
  const columns = want.columns.filter((_, at) => valuesAt(want, at) !== valuesAt(got, at));
  // The same values, but in other rows.
  return columns.length === 0 ? [table] : columns.map((column) => `${table}.${column}`);
}

function shown(columns: Table["columns"], row: Row): string {
  const text = columns.map((column, at) => `${column} ${row[at] ?? "null"}`).join(", ");
  return text.length > mostCharacters ? `${text.slice(0, mostCharacters)}…` : text;
}
