import { InboxError } from "../errors.ts";
import { sqlStatements } from "../util/sql-text/lexer.ts";

/** One SQL statement and its parameters (`$1`, `$2`, …). */
export interface Statement {
  /** The SQL, with `$1`, `$2` and so on for its values. */
  readonly text: string;
  /** The values of its parameters. */
  readonly values?: readonly unknown[] | undefined;
  /** Keeps the statement prepared on its connection, as in the query objects of `pg`. Ignored behind a pooler. */
  readonly name?: string | undefined;
  /** The number of rows the statement must change; another number fails the message (`unexpected-row-count`). */
  readonly expectRows?: number | undefined;
  /** `array`: rows are arrays of values, so columns with the same name are all there. As in the query objects of `pg`. */
  readonly rowMode?: "array" | undefined;
  /** Reads the values by their types, as in the query objects of `pg`. Only with the driver `pg`. */
  readonly types?: TypeParsers | undefined;
}

export interface TypeParsers {
  getTypeParser(typeId: number, format?: "text" | "binary"): (text: string) => unknown;
}

/** How to read the rows of a statement. */
export type RowFormat = Pick<Statement, "rowMode" | "types">;

/** How to send a handler's statement, and to read its rows. */
export interface HandlerFormat extends RowFormat {
  /** The name under which the application wants it prepared. */
  readonly name?: string | undefined;
  /** Whether messages share its transaction. Only then may it be bound again without a Parse. */
  readonly shared?: boolean | undefined;
}

export interface QueryResult<Row = Record<string, unknown>> {
  /** The rows that the statement returned. */
  readonly rows: Row[];
  /** How many rows it returned or changed. */
  readonly rowCount: number | null;
  /** The command tag's first word: `SELECT`, `INSERT`, `COMMIT`, `ROLLBACK`, … */
  readonly command: string;
  /** The columns, as `pg` describes them. Only with that driver. */
  readonly fields?: readonly { readonly name: string; readonly dataTypeID: number }[] | undefined;
}

/** The error of a statement that changed another number of rows than it expects, or `undefined`. */
export function unexpectedRows(
  { text, values, expectRows }: Statement,
  { rowCount }: Pick<QueryResult, "rowCount">,
): InboxError | undefined {
  if (expectRows === undefined || rowCount === expectRows) return undefined;
  return new InboxError(
    "unexpected-row-count",
    `A statement changed ${rowCount === 0 ? "no row" : `${rowCount} rows`}, but must change ${expectRows}: ${shortText(text)}${undefinedParameters(values)}`,
  );
}

/** The beginning of a statement on one line, without the texts written into it: they may be a payload's. */
function shortText(text: string): string {
  let shown = "";
  let from = 0;
  for (const token of sqlStatements(text).flat()) {
    if (token.kind !== "string") continue;
    shown += `${text.slice(from, token.at)}'...'`;
    from = token.at + token.text.length;
  }
  return (shown + text.slice(from)).replace(/\s+/g, " ").trim().slice(0, 200).toWellFormed();
}

/** A misspelt field is sent as null, and then no row fits. */
function undefinedParameters(values: readonly unknown[] = []): string {
  const names = values.flatMap((value, i) => (value === undefined ? [`$${i + 1}`] : [])).slice(0, 10);
  return names.length === 0 ? "" : ` (undefined: ${names.join(", ")})`;
}

/** What a handler's `tx`, and anybody's own transaction, must be able to do. */
export interface Tx {
  /** Runs a statement in this transaction. */
  query<Row = Record<string, unknown>>(
    text: string,
    values?: readonly unknown[],
  ): Promise<Pick<QueryResult<Row>, "rows" | "rowCount">>;
}

// Known to every copy of this package in a process: a statement that was taken for a plain result would be a claim
// without its effect.
const mark: unique symbol = Symbol.for("transactional-inbox.statement") as never;

/** A statement that a handler may return instead of running it. Made by `sql` or `statement`. */
export class BuiltStatement implements Statement {
  readonly [mark] = true;
  readonly text: string;
  readonly values: readonly unknown[];
  readonly expectRows: number | undefined;

  constructor(text: string, values: readonly unknown[], expectRows?: number) {
    this.text = text;
    this.values = values;
    this.expectRows = expectRows;
  }

  /** The same statement, which fails the message unless it changes exactly this many rows. */
  expecting(rows: number): BuiltStatement {
    return new BuiltStatement(this.text, this.values, rows);
  }
}

/** A statement from text with `$1`, `$2`, … and its values. */
export const statement = (text: string, values: readonly unknown[] = []): BuiltStatement =>
  new BuiltStatement(text, values);

const texts = new WeakMap<TemplateStringsArray, string>();

/** A statement from a template: each `${value}` becomes a parameter, never text. */
export function sql(parts: TemplateStringsArray, ...values: readonly unknown[]): BuiltStatement {
  let text = texts.get(parts);
  if (text === undefined) {
    text = parts.reduce((before, part, i) => `${before}$${i}${part}`);
    texts.set(parts, text);
  }
  return new BuiltStatement(text, values);
}

/** Whether a value was made by `sql` or `statement`, of this or another copy of the package. */
export const isBuiltStatement = (value: unknown): value is BuiltStatement =>
  typeof value === "object" && value !== null && mark in value;
