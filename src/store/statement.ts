import { InboxError } from "../errors.ts";
import { callPlace, unknownPlace, type Place } from "../util/call-place.ts";
import { sqlStatements } from "../util/sql-text/lexer.ts";
import { openWatch, type BuiltWork, type WorkWatch } from "./built-work.ts";
import { refuseStatementsIn, statementMark as mark } from "./fragments.ts";
import { JoinedWork, type Fragment } from "./joined-work.ts";
import { refuseUndefined, type SqlValue } from "./sql-value.ts";

/** One SQL statement and its parameters (`$1`, `$2`, …). */
export interface Statement {
  /** The SQL, with `$1`, `$2` and so on for its values. */
  readonly text: string;
  /** The values of its parameters. */
  readonly values?: readonly unknown[] | undefined;
  /** Keeps the statement prepared on its connection, as in the query objects of `pg`. Ignored behind a pooler. */
  readonly name?: string | undefined;
  /** The number of rows the statement must change; another number fails the message (`unexpected-row-count`). `any` accepts every number. */
  readonly expectRows?: number | "any" | undefined;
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
  /** Whether its transaction has a webhook that must be stored if it fails. See `Driver.endStalled`. */
  readonly hasWebhook?: boolean | undefined;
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

/** The beginning of a statement on one line, without the texts written into it: they may be a payload's. */
export function shortText(text: string): string {
  let shown = "";
  let from = 0;
  for (const token of sqlStatements(text).flat()) {
    if (token.kind !== "string") continue;
    shown += `${text.slice(from, token.at)}'...'`;
    from = token.at + token.text.length;
  }
  return (shown + text.slice(from)).replace(/\s+/g, " ").trim().slice(0, 200).toWellFormed();
}

/** What a handler's `tx`, and anybody's own transaction, must be able to do. */
export interface Tx {
  /** Runs a statement in this transaction. */
  query<Row = Record<string, unknown>>(
    text: string,
    values?: readonly unknown[],
  ): Promise<Pick<QueryResult<Row>, "rows" | "rowCount">>;
}

/** Registered, because the command and a handler's module may load two copies of this package. */
const placeKey: unique symbol = Symbol.for("transactional-inbox.place") as never;

/** Where `sql` or `statement` has made a statement. */
export const placeOfStatement = (built: Statement): Place =>
  (built as { readonly [placeKey]?: Place })[placeKey] ?? unknownPlace;

const workOf: unique symbol = Symbol("work");

interface Watched {
  readonly [workOf]: BuiltWork;
}

/** Notes a use of a statement. Someone who freezes a statement deeply freezes its work too, and an assignment would then throw. */
function note(work: BuiltWork, use: "isRead" | "areValuesRead" | "isFragment"): void {
  try {
    work[use] = true;
  } catch {
    // Nobody watches a frozen statement any more.
  }
}

/** The text of a statement that a handler has built. It is an own property, so that `{ ...statement }` still copies it. */
const watchedText: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: Watched): string {
    const work = this[workOf];
    note(work, "isRead");
    return work.text;
  },
  set(this: Watched, text: string): void {
    this[workOf].text = text;
  },
};

const watchedValues: PropertyDescriptor = {
  enumerable: true,
  configurable: true,
  get(this: Watched): readonly unknown[] | undefined {
    const work = this[workOf];
    note(work, "areValuesRead");
    return work.values;
  },
  set(this: Watched, values: readonly unknown[]): void {
    this[workOf].values = values;
  },
};

/** Makes a statement take its text and values from `work`. */
function readFrom(work: BuiltWork, built: BuiltStatement): void {
  Object.defineProperty(built, "text", watchedText);
  Object.defineProperty(built, "values", watchedValues);
  Object.defineProperty(built, workOf, { value: work });
}

/** Returns a statement as a log shows it. A logged statement is not run, so it does not count as read. */
function shown(this: BuiltStatement & Partial<Watched>): Statement {
  const { text, values } = this[workOf] ?? this;
  return { text, values, expectRows: this.expectRows };
}

/** A statement that a handler may return instead of running it. Made by `sql` or `statement`. */
export class BuiltStatement implements Statement {
  readonly [mark] = true;
  declare readonly text: string;
  declare readonly values: readonly unknown[];
  declare readonly expectRows: number | "any" | undefined;
  readonly #place: Place;

  constructor(
    text: string | JoinedWork,
    values: readonly unknown[],
    expectRows?: number | "any",
    origin?: Origin,
  ) {
    this.#place = (text instanceof JoinedWork ? text : origin)?.place ?? unknownPlace;
    if (text instanceof JoinedWork) {
      readFrom(text, this);
      this.expectRows = undefined;
      return;
    }
    if (origin?.watch === undefined) this.text = text;
    else if (origin.watch.listed !== undefined) {
      this.text = text;
      origin.watch.listed.push(this);
    } else {
      const work: BuiltWork = {
        kind: "statement",
        place: origin.place,
        text,
        isRead: false,
        areValuesRead: false,
      };
      readFrom(work, this);
      origin.watch.add(work);
    }
    this.values = values;
    this.expectRows = expectRows;
  }

  /**
   * The same statement, which fails the message unless it changes exactly this many rows. With `"any"`, an `update` or `delete` may
   * change any number of rows, including none.
   */
  expecting(rows: number | "any"): BuiltStatement {
    const watch = openWatch();
    if (watch?.listed?.at(-1) === this) watch.listed.pop();
    return new BuiltStatement(this.text, this.values, rows, { watch, place: this.#place });
  }

  static {
    Object.defineProperty(this.prototype, placeKey, {
      get(this: BuiltStatement) {
        return #place in this ? this.#place : undefined;
      },
    });
  }
}

for (const name of ["toJSON", Symbol.for("nodejs.util.inspect.custom")])
  Object.defineProperty(BuiltStatement.prototype, name, { value: shown, configurable: true, writable: true });

/** Which handler builds a statement, and where. */
interface Origin {
  readonly watch: WorkWatch | undefined;
  readonly place: Place;
}

/** A stack trace takes microseconds, so each template and each text gets only one. */
const templatePlaces = new WeakMap<TemplateStringsArray, Place>();
const textPlaces = new Map<string, Place>();
const mostTexts = 1_000;
const longestText = 10_000;

/** Where a statement with this text was first built. */
function placeOfText(text: string, called: (...args: never[]) => unknown): Place {
  let place = textPlaces.get(text);
  if (place === undefined && textPlaces.size < mostTexts && String(text).length <= longestText)
    textPlaces.set(text, (place = callPlace(called)));
  return place ?? unknownPlace;
}

function placeOfTemplate(parts: TemplateStringsArray): Place {
  let place = templatePlaces.get(parts);
  if (place === undefined) templatePlaces.set(parts, (place = callPlace(sql)));
  return place;
}

/** A statement from text with `$1`, `$2`, … and its values. As with `sql`, a value must not be `undefined`. */
export const statement = (text: string, values: readonly unknown[] = []): BuiltStatement => {
  refuseStatementsIn(values);
  refuseUndefined(values, statement);
  return new BuiltStatement(text, values, undefined, {
    watch: openWatch(),
    place: placeOfText(text, statement),
  });
};

const texts = new WeakMap<TemplateStringsArray, string>();

/**
 * A statement from a template: each `${value}` becomes a parameter, never text. Another `sql` or `statement` becomes a part of it.
 * A value must not be `undefined`, also inside an array: write `?? null` where you mean `NULL`.
 * It runs only if the handler returns it or passes it to `tx.query`. An `update` or `delete` that changes no row fails the message, unless
 * it ends with `.expecting("any")`. Call `.expecting` only on the whole statement.
 *
 * @remarks
 * An `update` or `delete` may also change no row if the handler reads `rowCount` or `rows` of its result, or if the route has
 * `protect: idempotent()`. PostgreSQL reports only the count of a text's last command. So an `update` inside a `with` is checked only if
 * that command selects all of its rows and nothing else.
 *
 * To join a list of fragments, write ``list.reduce((all, one) => sql`${all}, ${one}`)``.
 *
 * A statement is never sent as data. The message fails with `invalid-handler` if a statement is inside an array or an object, or among the
 * values of `tx.query` or `statement`.
 *
 * In a declared consumer, a handler fails with `dropped-work` if it builds a statement and does not run it:
 * - A statement counts as run if its `text` is a part of a statement of the message's transaction. So you can pass it to your ORM.
 * - A fragment that could not run on its own may stay unused, such as an empty one or ``sql`and paid` ``. So may a statement whose first
 *   word is misspelled. A subquery could run, so build it only where you use it.
 * - Printing it, writing it as JSON, or reading its `text` without its `values` does not run it. If the handler reads all of it, it may
 *   have run it in another database. The message is then applied, and the inbox warns once.
 * - Build a statement for `afterCommit` inside the callback.
 * - You can build statements outside the handler, or keep them for later messages. Before it fails a message, the inbox runs the handler
 *   once more, and a kept statement is not built again.
 *
 * Return one statement or a flat array. TypeScript accepts an `await` before a statement, but the rule `await-thenable` of
 * typescript-eslint reports it.
 */
export function sql<Values extends readonly unknown[]>(
  parts: TemplateStringsArray,
  ...given: { [At in keyof Values]: SqlValue<Values[At]> }
): BuiltStatement {
  refuseUndefined(given, sql);
  const watch = openWatch();
  if (given.some(isBuiltStatement)) return withFragments(parts, given, watch);
  refuseStatementsIn(given);
  return new BuiltStatement(textOf(parts), given, undefined, { watch, place: placeOfTemplate(parts) });
}

function textOf(parts: TemplateStringsArray): string {
  let text = texts.get(parts);
  if (text === undefined)
    texts.set(parts, (text = parts.reduce((before, part, i) => `${before}$${i}${part}`)));
  return text;
}

function withFragments(
  parts: TemplateStringsArray,
  given: readonly unknown[],
  watch: WorkWatch | undefined,
): BuiltStatement {
  const gaps = given.map((value) => (isBuiltStatement(value) ? asFragment(value, watch) : { value }));
  for (const gap of gaps) if ("value" in gap) refuseStatementsIn([gap.value]);
  const isWatched = watch !== undefined && watch.listed === undefined;
  // The text is written later, and a caller may change an array of its own before that.
  const template = { parts: Object.isFrozen(parts) ? parts : [...parts], gaps };
  const work = new JoinedWork(template, placeOfTemplate(parts));
  const joined = new BuiltStatement(work, []);
  if (isWatched) watch.add(work);
  else watch?.listed?.push(joined);
  return joined;
}

/** Notes that a statement has become a part of another one, and returns what it holds now. */
function asFragment(inner: BuiltStatement & Partial<Watched>, watch: WorkWatch | undefined): Fragment {
  if (inner.expectRows !== undefined)
    throw new InboxError(
      "invalid-handler",
      "A fragment cannot expect rows. Call expecting() on the whole statement.",
    );
  const work = inner[workOf];
  if (work !== undefined) {
    note(work, "isRead");
    note(work, "isFragment");
  }
  if (watch?.listed !== undefined) (watch.fragments ??= new Set()).add(inner);
  const template = work instanceof JoinedWork ? work.template : undefined;
  if (template !== undefined) return template;
  return { text: inner.text, values: [...inner.values] };
}

/** Whether a value was made by `sql` or `statement`, of this or another copy of the package. */
export const isBuiltStatement = (value: unknown): value is BuiltStatement =>
  typeof value === "object" && value !== null && mark in value;
