import type { Token } from "./statement-words.ts";
import { statementWrites, type StatementWrites } from "./statement-writes.ts";

/** A column of a table that the statements may touch. */
export interface Column {
  readonly table: string;
  /** From 0, without dropped columns. */
  readonly position: number;
  readonly name: string;
  /** Whether its default uses the time of the transaction. */
  readonly timed: boolean;
  /** Whether a key, a constraint or a generated column depends on it. */
  readonly decides: boolean;
}

/** Whether statements store the time of the transaction, or why they need a time of their own. */
export type TimeUse = { readonly reason?: undefined; readonly timed: boolean } | { readonly reason: string };

/** PostgreSQL cuts longer names, so they could stand for any column. */
const longestName = 63;

/**
 * Checks that the time of the transaction is only stored. Messages with different keys get the same time, so it must not decide anything.
 * Columns go by their names alone, whatever their type or table: that can only find too much.
 */
export function timeUse(statements: readonly (readonly Token[])[], columns: readonly Column[]): TimeUse {
  const read = statements.map((tokens) => ({ tokens, writes: statementWrites(tokens) }));
  if (read.some(({ tokens, writes }) => tokens.some((one) => one.time && !writes.writing.has(one))))
    return { reason: "a statement does more with the time of the transaction than store it" };
  const assigned = read.flatMap(({ writes }) => writes.stamped);
  const stamped = new Set(columns.filter(({ timed }) => timed).map(({ name }) => name));
  for (const { table, column } of assigned)
    for (const one of columns)
      if (one.name === column || (one.table === table && one.position === column)) stamped.add(one.name);
  if (stamped.size === 0 && assigned.length === 0) return { timed: false };

  const key = columns.find(({ name, decides }) => decides && stamped.has(name));
  if (key !== undefined)
    return {
      reason: `${key.table}.${key.name} gets the time of the transaction, and a key, a constraint or a generated column uses it`,
    };
  return read.some((statement) => mayRead(statement, stamped, columns))
    ? { reason: "rows get the time of the transaction, and a statement may read it" }
    : { timed: true };
}

/** Whether a statement may read one of the stamped columns, by its name or as part of a whole row. */
function mayRead(
  { tokens, writes }: { readonly tokens: readonly Token[]; readonly writes: StatementWrites },
  stamped: ReadonlySet<string>,
  columns: readonly Column[],
): boolean {
  const tables = new Set(columns.filter(({ name }) => stamped.has(name)).map(({ table }) => table));
  const aliases = writes.targets.filter(({ table }) => tables.has(table)).map(({ alias }) => alias);
  const rows = new Set([...tables, ...aliases, "excluded", "old", "new"]);
  return tokens.some((one, at) => {
    if (Buffer.byteLength(one.name) > longestName) return true;
    if (writes.writing.has(one)) return false;
    if (one.sign === "select" || stamped.has(one.name)) return true;
    const next = tokens[at + 1]?.sign ?? "";
    // A multiplication has an operand behind it.
    if (one.sign === "*") return /^[,)]?$/.test(next);
    // `row.name` calls a function on the whole row unless it names a column.
    return rows.has(one.name) && !(next === "." && columns.some(({ name }) => name === tokens[at + 2]?.name));
  });
}
