import { showDuration } from "../../util/duration.ts";
import { printable } from "../../util/show-value.ts";
import type { Io } from "../io.ts";

/** What a table or a list of facts can show. */
export type Value = string | number | Date | undefined;

/** What a row of a table shows, or the names of its columns. */
type Cells = readonly string[];

const number = new Intl.NumberFormat("en-US");

const textOf = (value: Value): string | undefined => {
  if (typeof value === "number") return number.format(value);
  return value instanceof Date ? value.toISOString() : value;
};

export interface RowsOutput<Row> {
  readonly json: true | undefined;
  /** Said if there are no rows. */
  readonly none: string;
  /** What the table shows of a row, by the names of its columns. */
  readonly cells: (row: Row) => Readonly<Record<string, Value>>;
}

/** Prints rows: as JSON, one on each line, or in a table. */
export function printRows<Row>(io: Io, rows: readonly Row[], { json, none, cells }: RowsOutput<Row>): void {
  if (rows.length === 0) io.say(none);
  else if (json) for (const row of rows) io.print(JSON.stringify(row));
  else io.print(tableOfRows(rows, cells));
}

/** Adds the column `tenant` before `producer`, if any of the rows has a tenant. Otherwise the messages of two tenants with one id would look alike. */
export function withTenant<Row extends { readonly tenant: string | undefined }>(
  rows: readonly Row[],
  cells: RowsOutput<Row>["cells"],
): RowsOutput<Row>["cells"] {
  if (!rows.some(({ tenant }) => Boolean(tenant))) return cells;
  return (row) => {
    const all = Object.entries(cells(row));
    const at = all.findIndex(([name]) => name === "producer");
    return Object.fromEntries(all.toSpliced(at, 0, ["tenant", row.tenant || undefined]));
  };
}

/** A message with its route, or a group with the routes of its entries. */
interface Routed {
  readonly route?: string | undefined;
  readonly routes?: readonly string[] | undefined;
  readonly mayHaveOthers?: boolean | undefined;
}

/** Adds the column `route` behind `queue`, if any of the rows has a route. */
export function withRoute<Row extends Routed>(
  rows: readonly Row[],
  cells: RowsOutput<Row>["cells"],
): RowsOutput<Row>["cells"] {
  const routeOf = ({ route, routes, mayHaveOthers }: Row): string | undefined =>
    route ?? (mayHaveOthers ? [...(routes ?? []), "…"] : routes)?.join(", ");
  if (!rows.some((row) => routeOf(row) !== undefined)) return cells;
  return (row) => {
    const all = Object.entries(cells(row));
    const at = all.findIndex(([name]) => name === "queue");
    return Object.fromEntries(all.toSpliced(at + 1, 0, ["route", routeOf(row)]));
  };
}

/** A table with a column for each cell of a row. The last column may be long. */
export const tableOfRows = <Row>(rows: readonly Row[], cells: RowsOutput<Row>["cells"]): string =>
  tableOf(...textsOf(rows, cells));

/** In a terminal, the last cell of each row stands below it, over as many lines as it needs. A pipe gets one line for each row. */
export function tableWithTexts<Row>(
  rows: readonly Row[],
  cells: RowsOutput<Row>["cells"],
  columns: number | undefined = process.stdout.columns,
): string {
  const [head, texts] = textsOf(rows, cells);
  if (!columns) return drawFramed(head, texts);
  const short = withoutLast(texts).map((row) => row.map(inMinutes));
  const table = draw(head.slice(0, -1), short);
  const below = (at: number): string[] => wrapped(texts[at]!.at(-1)!, columns - 2).map((line) => `  ${line}`);
  if (widthOf(table) > columns)
    return short.map((row, at) => [records(head.slice(0, -1), [row]), ...below(at)].join("\n")).join("\n\n");
  const [names = "", ...lines] = table.split("\n");
  return [names, ...lines.flatMap((line, at) => [line, ...below(at)])].join("\n");
}

/** Lines that break between words, or inside a word that is longer than a line. */
function wrapped(text: string, columns: number): readonly string[] {
  const most = Math.max(1, widthOf(text) > text.length ? Math.floor(columns / 2) : columns);
  return text.match(new RegExp(`\\S.{0,${most - 1}}(?= |$)|\\S{1,${most}}`, "gu")) ?? [];
}

const inMinutes = (text: string): string => text.replace(/^(\d{4}-\d\d-\d\dT\d\d:\d\d):[\d.]+Z$/, "$1Z");

/** A table without a frame and without empty columns, for a page of several tables. Empty without rows. */
export const plainTable = <Row>(rows: readonly Row[], cells: RowsOutput<Row>["cells"]): string =>
  rows.length === 0 ? "" : withoutFrame(...textsOf(rows, cells), process.stdout.columns);

/** The names of the columns, and the texts of the rows. */
function textsOf<Row>(rows: readonly Row[], cells: RowsOutput<Row>["cells"]): [Cells, readonly Cells[]] {
  const shown = rows.map((row) => Object.entries(cells(row)));
  const head = shown[0]?.map(([name]) => name) ?? [];
  return [
    head,
    shown.map((row) => row.map(([, value], at) => cell(textOf(value), at === head.length - 1 ? 200 : 40))),
  ];
}

/**
 * A table for people that fits their terminal. If it is too wide, it loses its frame, empty columns, milliseconds and the end of
 * its last column. If that is not enough, values that all rows share move above the table, and the last column below each row.
 * Otherwise each row becomes a list of its cells. Make cells safe first: see `cell`.
 */
export function tableOf(
  head: Cells,
  rows: readonly Cells[],
  columns: number | undefined = process.stdout.columns,
): string {
  const framed = drawFramed(head, rows);
  return columns === undefined || widthOf(framed) <= columns ? framed : withoutFrame(head, rows, columns);
}

function withoutFrame(names: Cells, rows: readonly Cells[], columns = Infinity): string {
  const isUsed = names.map((_, at) => rows.some((row) => row[at] !== "-"));
  const used = (row: Cells): string[] => row.filter((_, at) => isUsed[at]);
  const short = rows.map((row) => used(row).map((text) => text.replace(/(T\d\d:\d\d:\d\d)\.\d{3}Z/, "$1Z")));
  const head = used(names);
  const whole = draw(head, short);
  if (widthOf(whole) <= columns) return whole;
  const others = draw(head.slice(0, -1), withoutLast(short));
  const room = columns - widthOf(others) - 2;
  if (room >= Math.max(leastRoom, head.at(-1)?.length ?? 0)) {
    const cut = short.map((row) => [...row.slice(0, -1), cell(row.at(-1), room)]);
    return draw(head, cut);
  }
  return rowsOverLines(head, short, columns) ?? records(head, short);
}

/** Rows with their last cell below them, if it does not fit beside the others; `undefined` if these are too wide already. */
function rowsOverLines(head: Cells, rows: readonly Cells[], columns: number): string | undefined {
  const last = head.length - 1;
  const isShared = head.map(
    (_, at) => at < last && rows.length > 1 && rows.every((row) => row[at] === rows[0]![at]),
  );
  const own = (row: Cells): string[] => row.filter((_, at) => !isShared[at]);
  const minutes = (text: string): string => text.replace(/^\d{4}-(\d\d-\d\d)T(\d\d:\d\d):\d\dZ$/, "$1 $2");
  const short = rows.map((row) => own(row).map(minutes));
  const shared = head.flatMap((name, at) => (isShared[at] ? [`${name} ${rows[0]![at]}`] : []));
  const above = shared.length === 0 ? [] : [`All: ${shared.join(", ")}`];
  const whole = draw(own(head), short);
  if (widthOf(whole) <= columns) return [...above, whole].join("\n");
  const table = draw(own(head).slice(0, -1), withoutLast(short));
  if (widthOf(table) > columns) return undefined;
  const [names = "", ...lines] = table.split("\n");
  return [
    ...above,
    names,
    ...lines.flatMap((line, at) => {
      const text = rows[at]!.at(-1)!;
      return text === "-" ? [line] : [line, `  ${cell(text, columns - 2)}`];
    }),
  ].join("\n");
}

function records(head: Cells, rows: readonly Cells[]): string {
  const longest = Math.max(...head.map((name) => name.length));
  return rows
    .map((row) => row.map((text, at) => `${(head[at] ?? "").padEnd(longest)}  ${text}`).join("\n"))
    .join("\n\n");
}

/** With less than this the last column, mostly an error's text, says nothing. */
const leastRoom = 40;

/** Columns with two spaces between them. */
function draw(head: Cells, rows: readonly Cells[]): string {
  const lines = inColumns([head, ...rows]);
  return lines.map((row) => row.join("  ").trimEnd()).join("\n");
}

function drawFramed(head: Cells, rows: readonly Cells[]): string {
  const [names = [], ...others] = inColumns([head, ...rows]);
  const line = (row: Cells): string => `│ ${row.join(" │ ")} │`;
  const border = (left: string, cross: string, right: string): string =>
    left + names.map((name) => "─".repeat(widthOf(name) + 2)).join(cross) + right;
  return [
    border("┌", "┬", "┐"),
    line(names),
    border("├", "┼", "┤"),
    ...others.map(line),
    border("└", "┴", "┘"),
  ].join("\n");
}

/** The same rows, with spaces that make the cells of each column equally wide. */
function inColumns(rows: readonly Cells[]): readonly Cells[] {
  const widths = rows[0]!.map((_, at) => Math.max(...rows.map((row) => widthOf(row[at] ?? ""))));
  return rows.map((row) => row.map((text, at) => text + " ".repeat(widths[at]! - widthOf(text))));
}

const withoutLast = (rows: readonly Cells[]): readonly Cells[] => rows.map((row) => row.slice(0, -1));

const characters = new Intl.Segmenter();
/** Terminals need two columns for emoji, and for most characters of Chinese, Japanese and Korean. */
const wide =
  /^(?:\p{Emoji_Presentation}|.\ufe0f|[\u1100-\u115f\u2e80-\ua4cf\uac00-\ud7a3\uf900-\ufaff\ufe30-\ufe6f\uff01-\uff60\uffe0-\uffe6\u{20000}-\u{3fffd}])/u;

/** How many columns of a terminal the widest line needs. */
const widthOf = (text: string): number => Math.max(...text.split("\n").map(widthOfLine));

function widthOfLine(text: string): number {
  if (/^[ -~]*$/.test(text)) return text.length;
  return [...characters.segment(text)].reduce((sum, { segment }) => sum + (wide.test(segment) ? 2 : 1), 0);
}

/** What producers wrote may steer a terminal, and may be long. */
export function cell(text: string | undefined, limit = 40): string {
  const safe = printable(text ?? "-");
  return safe.length > limit ? `${safe.slice(0, limit - 1)}…` : safe;
}

/** Named facts, one on each line. Those without a value are left out. */
export const factLines = (facts: readonly (readonly [string, Value])[]): readonly string[] =>
  facts.flatMap(([name, value]) => {
    const text = textOf(value);
    return text ? [`${printable(name).padEnd(20)} ${printable(text)}`] : [];
  });

/** `1 entry`, `4,000 entries`. */
export const counted = (count: number, one: string, many: string): string =>
  `${number.format(count)} ${count === 1 ? one : many}`;

/** Counts for people, without the zeros: `4,000 applied, 1 late`. */
export const countsOf = (counts: Readonly<Record<string, number>>): string =>
  Object.entries(counts)
    .filter(([, count]) => count > 0)
    .map(([name, count]) => `${number.format(count)} ${name}`)
    .join(", ");

/** How long ago something was, in whole seconds: `3d4h`, `12m5s`. */
export const age = (ms: number | undefined): string =>
  ms === undefined ? "-" : showDuration(Math.floor(ms / 1_000) * 1_000);

/** The name of a consumer, or an arrow and the name of a destination. */
export const queueName = (row: {
  readonly consumer?: string | undefined;
  readonly destination?: string | undefined;
}): string => (row.destination === undefined ? (row.consumer ?? "-") : `-> ${row.destination}`);
