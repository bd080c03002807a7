import { InboxError } from "../errors.ts";
import { countsUpdateOrDelete } from "../util/sql-text/counted-change.ts";
import {
  isBuiltStatement,
  placeOfStatement,
  shortText,
  type QueryResult,
  type Statement,
} from "./statement.ts";

/** How many rows a statement must change. `some`: at least one. */
export type ExpectedRows = number | "some";

/**
 * Returns how many rows a handler's statement must change, or `undefined` if any number will do. `allowsNoRow`: whether its route handles
 * duplicates again, so that an update or delete may find its work done.
 */
export function expectedRows(statement: Statement, allowsNoRow: boolean): ExpectedRows | undefined {
  const { expectRows } = statement;
  if (expectRows !== undefined) return expectRows === "any" ? undefined : expectRows;
  if (allowsNoRow || !isBuiltStatement(statement)) return undefined;
  return countsUpdateOrDelete(String(statement.text)) ? "some" : undefined;
}

/** The error of a statement that changed another number of rows than it must, or `undefined`. */
export function unexpectedRows(
  statement: Statement,
  expected: ExpectedRows | undefined,
  { rowCount }: Pick<QueryResult, "rowCount">,
): InboxError | undefined {
  if (expected === undefined || (expected === "some" ? rowCount !== 0 : rowCount === expected))
    return undefined;
  const text = shortText(statement.text);
  return new InboxError(
    "unexpected-row-count",
    expected === "some"
      ? `An update or delete at ${placeOfStatement(statement)()} changed no row: "${text}". If it may rightly change none, end it with .expecting("any").`
      : `A statement changed ${rowCount === 0 ? "no row" : `${rowCount} rows`}, but must change ${expected}: ${text}`,
  );
}
