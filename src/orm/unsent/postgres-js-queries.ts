import { privateSlot } from "../../util/private-slot.ts";
import { isCompleteWrite } from "../../util/sql-text/statement-kind.ts";
import { noteQuery, noteUse, type BuiltQuery } from "./unused-queries.ts";

/** The members of a query of postgres.js that show its use. */
interface Lazy {
  readonly args: readonly unknown[];
  readonly executed?: boolean;
  /** Set by version 3 when a query of any client has included it. */
  readonly fragment?: boolean;
  /** The queries of `sql.batch`, since version 4. */
  readonly parts?: readonly Lazy[];
}

const queries = privateSlot<BuiltQuery>();

/** Notes a query that has just been made. Its fragments count as used: the whole text decides whether it is a write. */
export function notePostgresJsQuery<Query extends Lazy>(made: Query, textOf: (query: Query) => string): void {
  const query = noteQuery(
    () =>
      made.executed === false &&
      made.fragment !== true &&
      ((made.parts as readonly Query[] | undefined) ?? [made]).some((one) => isCompleteWrite(textOf(one))),
  );
  if (query === undefined) return;
  queries.set(made, query);
  made.args?.forEach(noteFragments);
}

/** A value may be a fragment, or a list that begins with one. In version 4, `join` makes a query whose only value has such a list. */
function noteFragments(value: unknown): void {
  if (typeof value !== "object" || value === null) return;
  const query = queries.get(value);
  if (query !== undefined) return void noteUse(query);
  if (value instanceof Promise) return (value as Partial<Lazy>).args?.forEach(noteFragments);
  const list = Array.isArray(value) ? value : (value as { readonly items?: unknown }).items;
  if (Array.isArray(list) && list[0] instanceof Promise) list.forEach(noteFragments);
}
