import type { Token } from "./statement-words.ts";

/** Where a statement writes. Syntax that is not recognized stays outside `writing`, and so counts as reading. */
export interface StatementWrites {
  /** The tokens that name a table or a column to write to, and those of a time that is only stored. */
  readonly writing: Set<Token>;
  /** The tables that it changes. */
  readonly targets: { readonly table: string; readonly alias: string }[];
  /** The columns that get the time of the transaction, by name or, in an `insert` without names, by position. */
  readonly stamped: { readonly table: string; readonly column: string | number }[];
}

/** The time of the transaction, at most cast, or moved by a given interval or to a time zone. Matches signs, with `T` for the time. */
const storedTime =
  /^T(?: \((?: \d)? \))?(?: : : (?:date|time|timestamp|timestamptz)| at time zone '| [+-] (?:(?:\$ \* )?interval '|['$] : : interval))*$/;
const afterTable = /^(?:set|values|default|overriding|select|table|with|using|where|returning)$/;
const afterAssignments = /^(?:from|where|returning|when)$/;

/** Finds the targets of `insert`, `update`, `delete` and `merge`, and the columns to which they assign the time. */
export function statementWrites(tokens: readonly Token[]): StatementWrites {
  const writes: StatementWrites = { writing: new Set(), targets: [], stamped: [] };
  for (const [at, { sign }] of tokens.entries()) {
    const before = tokens[at - 1]?.sign ?? "";
    if (sign === "update" && /^(?:do|then)$/.test(before)) readAssignments(tokens, at + 1, writes);
    else if (sign === "update" && /^[()]?$/.test(before))
      readAssignments(tokens, readTarget(tokens, at + 1, writes), writes);
    else if (sign === "into" && before === "insert")
      readRows(tokens, readTarget(tokens, at + 1, writes), writes);
    else if (sign === "insert" && before === "then") readRows(tokens, at + 1, writes);
    else if (sign === "into" || (sign === "from" && before === "delete")) readTarget(tokens, at + 1, writes);
  }
  return writes;
}

/** Reads `only schema.table as alias`, and returns the position after it. */
function readTarget(tokens: readonly Token[], start: number, writes: StatementWrites): number {
  let at = tokens[start]?.sign === "only" ? start + 1 : start;
  while (tokens[at + 1]?.sign === ".") at += 2;
  const table = tokens[at++]?.name ?? "";
  if (tokens[at]?.sign === "as") at++;
  const next = tokens[at];
  const aliased =
    next !== undefined && next.name !== "" && (tokens[at - 1]?.sign === "as" || !afterTable.test(next.sign));
  if (aliased) at++;
  writes.targets.push({ table, alias: aliased ? next.name : table });
  for (const one of tokens.slice(start, at)) writes.writing.add(one);
  return at;
}

/** Reads `set column = value, …`. */
function readAssignments(tokens: readonly Token[], start: number, writes: StatementWrites): void {
  if (tokens[start]?.sign !== "set") return;
  for (const [column, equals, ...value] of listAt(tokens, start + 1, afterAssignments).items) {
    if (column === undefined || equals?.sign !== "=") continue;
    writes.writing.add(column);
    const [row, dot, field] = value;
    // It stores what the insert would have stored.
    if (value.length === 3 && row?.name === "excluded" && dot?.sign === "." && field?.name === column.name)
      for (const one of value) writes.writing.add(one);
    else readValue(value, column.name, writes);
  }
}

/** Reads `(column, …) values (value, …), …`. */
function readRows(tokens: readonly Token[], start: number, writes: StatementWrites): void {
  let at = start;
  let columns: readonly Token[] = [];
  if (tokens[at]?.sign === "(") {
    const { items, end } = listAt(tokens, at + 1);
    if (items.some((item) => item.length !== 1)) return;
    columns = items.flat();
    for (const one of columns) writes.writing.add(one);
    at = end + 1;
  }
  if (tokens[at]?.sign !== "values") return;
  while (tokens[at + 1]?.sign === "(") {
    const { items, end } = listAt(tokens, at + 2);
    for (const [position, value] of items.entries())
      readValue(value, columns[position]?.name ?? position, writes);
    at = end + 1;
    if (tokens[at]?.sign !== ",") return;
  }
}

function readValue(value: readonly Token[], column: string | number, writes: StatementWrites): void {
  if (!storedTime.test(value.map(({ sign, time }) => (time ? "T" : sign)).join(" "))) return;
  writes.stamped.push({ table: writes.targets.at(-1)?.table ?? "", column });
  for (const one of value) writes.writing.add(one);
}

/** Splits a list at its commas. It ends at its closing parenthesis, or at a keyword that matches `until`. */
function listAt(tokens: readonly Token[], start: number, until?: RegExp): { items: Token[][]; end: number } {
  const items: Token[][] = [[]];
  let depth = 0;
  let end = start;
  for (; end < tokens.length; end++) {
    const one = tokens[end]!;
    if (/^(?:[([]|case)$/.test(one.sign)) depth++;
    else if (/^(?:[)\]]|end)$/.test(one.sign)) depth--;
    if (depth < 0 || (depth === 0 && until?.test(one.sign) === true)) break;
    if (depth === 0 && one.sign === ",") items.push([]);
    else items.at(-1)!.push(one);
  }
  return { items, end };
}
