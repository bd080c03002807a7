import { pipeline, Readable } from "node:stream";
import { showValue } from "../../util/show-value.ts";
import { listFields, type ListField, type ListRecord, type SentColumns } from "./list-record.ts";

/** Where a table begins in its file, and how its cells are separated. */
export interface Table {
  readonly delimiter: string;
  /** The line with the names of the columns, from 1. */
  readonly line: number;
  /** Whether `psql` printed it: nothing is quoted, and there are a rule and a count of rows. */
  readonly aligned: boolean;
}

const delimiters = [",", ";", "\t", "|"] as const;
const maxRecordBytes = 16 * 1024 * 1024;
const rule = /^-{3,}[-+]*$/;

/** `Payload Bytes`, `payloadBytes` and `payload_bytes` name the same column. */
const plain = (name: string): string => name.toLowerCase().replace(/[\s_-]/g, "");

/** Whether a line is more likely the name of a column than an id: `Payment ID`, `order_id`, `invoiceNumber`. */
export function seemsIdHeader(line: string): boolean {
  const words = line.replace(/([a-z])([A-Z])/g, "$1 $2").replaceAll("_", " ");
  return !/\d/.test(words) && /\b(?:ids?|[gu]uid|key|number|reference)["\s]*$/i.test(words);
}

/** Looks for a line that names the column of the id. Titles may stand above it. */
export async function findTable(lines: readonly string[], columns: SentColumns): Promise<Table | undefined> {
  const { parse } = await import("csv-parse/sync");
  const id = plain(columns.id ?? "id");
  const first = lines.findIndex((line) => line.trim() !== "");
  for (const [at, line] of lines.entries()) {
    for (const delimiter of delimiters) {
      const [cells = []] = parse(line, {
        delimiter,
        trim: true,
        relax_quotes: true,
        skip_records_with_error: true,
      });
      // Further down in a single column, "id" is an id.
      if ((cells.length > 1 || at === first) && cells.some((cell) => plain(cell) === id)) {
        const aligned = rule.test(lines[at + 1] ?? "");
        return { delimiter: aligned ? "|" : delimiter, line: at + 1, aligned };
      }
    }
  }
  return undefined;
}

/** Reads the rows of a table. A row that cannot be read is the last one, and has a sentence instead of fields. */
export async function* tableRecords(
  chunks: AsyncIterable<Uint8Array>,
  { delimiter, line: from, aligned }: Table,
  columns: SentColumns,
): AsyncGenerator<ListRecord, void, void> {
  const { parse, CsvError } = await import("csv-parse");
  const parser = parse({
    delimiter,
    from_line: from,
    record_delimiter: ["\r\n", "\n", "\r"],
    quote: aligned ? null : '"',
    bom: true,
    trim: true,
    info: true,
    relax_quotes: true,
    relax_column_count: true,
    skip_records_with_empty_values: true,
    max_record_size: maxRecordBytes,
  });
  // A failure of the file also ends the parser, and is thrown below.
  pipeline(Readable.from(chunks), parser, () => undefined);
  let header: Header | undefined;
  let line = from;
  try {
    for await (const { record, info } of parser as AsyncIterable<{
      record: string[];
      info: { lines: number };
    }>) {
      line = info.lines;
      if (header === undefined) {
        const read = readHeader(record, columns);
        if (typeof read === "string") return yield { place: `line ${line}`, fields: read };
        header = read;
      } else if (!isDecoration(record, header))
        yield { place: `line ${line}`, fields: fieldsOf(record, header) };
    }
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    // The parser's own text may quote a payload.
    const fields = `It is not valid CSV (${error.code}). Check the quotation marks.`;
    yield { place: `line ${Number(error["lines"] ?? line)}`, fields };
  }
}

interface Header {
  readonly names: readonly string[];
  readonly positions: ReadonlyMap<ListField, number>;
}

function readHeader(names: readonly string[], columns: SentColumns): Header | string {
  const positions = new Map<ListField, number>();
  const plainNames = names.map(plain);
  for (const field of listFields) {
    const name = columns[field] ?? field;
    if (name === "") continue;
    const at = plainNames.indexOf(plain(name));
    if (at !== plainNames.lastIndexOf(plain(name))) return `There are several columns ${showValue(name)}.`;
    if (at !== -1) positions.set(field, at);
    else if (columns[field] !== undefined) return `There is no column ${showValue(name)}.`;
  }
  return { names, positions };
}

/** What `psql` prints around rows, and the header again where exports were joined. */
function isDecoration(cells: readonly string[], { names }: Header): boolean {
  if (cells.length === 1 && (rule.test(cells[0]!) || /^\(\d+ rows?\)$/.test(cells[0]!))) return true;
  return cells.length === names.length && cells.every((cell, at) => cell.trim() === names[at]);
}

function fieldsOf(cells: readonly string[], { names, positions }: Header): ListRecord["fields"] {
  const filled = (all: readonly string[]): number => all.findLastIndex((cell) => cell !== "") + 1;
  if (filled(cells) > names.length || cells.length < filled(names))
    return `It has ${cells.length} cells, and the header has ${names.length}.`;
  const fields: Partial<Record<ListField, string>> = {};
  for (const [field, at] of positions) {
    // ="007" keeps a spreadsheet from making a number of it.
    const cell = cells[at]!.replace(/^="([^"]*)"$/, "$1");
    if (cell.includes("\ufffd")) return `The ${field} is not valid UTF-8. Save the file as CSV UTF-8.`;
    if (field === "id" && /^\d(?:[.,]\d+)?E\+\d+$/.test(cell))
      return `A spreadsheet has rounded the id to ${cell}. Export the column as text.`;
    if (field === "id" && /^(?:grand |sub)?(?:totals?|sum):?$/i.test(cell))
      return "It is a row of totals. Remove it.";
    const isUtc = field === "time" && /utc\)?$/i.test(names[at]!) && /[ T][\d:.]{5,20}$/.test(cell);
    if (cell !== "") fields[field] = isUtc ? `${cell}Z` : cell;
  }
  return fields;
}
