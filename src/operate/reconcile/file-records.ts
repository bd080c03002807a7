import type { FileHandle } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { foreignFormat } from "../../brokers/files/input.ts";
import { jsonSyntaxError } from "../../message/json-syntax.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8, withoutByteOrderMark } from "../../message/utf8.ts";
import { objectFields, type ListRecord, type SentColumns } from "./list-record.ts";
import { refused } from "./sent-fields.ts";
import { exactIds, jsonLines, likelyIds, lineRecords } from "./sent-lines.ts";
import { findTable, seemsIdHeader, tableRecords } from "./sent-table.ts";
import { inGroups } from "../../util/in-groups.ts";

const chunkBytes = 256 * 1024;
const maxArrayBytes = 64 * 1024 * 1024;
const firstLines = 20;
const batchSize = 500;

/** A file, as it was when it was opened. */
export interface OpenFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly size: number;
  readonly mtimeMs: number;
}

/** Chooses how to read the file. Throws `sent-refused` if it is not a list. */
export async function recordsIn(
  file: OpenFile,
  format: "ids" | "ndjson" | "csv" | undefined,
  columns: SentColumns,
): Promise<AsyncIterable<readonly ListRecord[]>> {
  const head = (await textChunks(file).next()).value ?? Buffer.alloc(0);
  const foreign = foreignFormat(head);
  if (foreign !== undefined) throw refused(file.path, "as a whole", `It is not text: ${foreign}`);
  if (format === "ids") return lineRecords(textChunks(file), exactIds);
  const lines = withoutByteOrderMark(head.toString()).split(/\r\n|\n|\r/, firstLines);
  const filled = lines.filter((line) => line.trim() !== "");
  const beginning = filled.join("").trim();
  if (/^\[\s*(?:[{"]|\]$)/.test(beginning)) return inGroups(arrayRecords(file, columns), batchSize);
  const seemsJson = /\.(ndjson|jsonl|json)$/i.test(file.path) || /^\{\s*"/.test(beginning);
  if (format === undefined ? seemsJson : format === "ndjson")
    return lineRecords(textChunks(file), jsonLines(columns));
  const table = await findTable(lines, columns);
  if (table !== undefined) return inGroups(tableRecords(textChunks(file), table, columns), batchSize);
  // Ids that formats join with bars may hold commas.
  const isRow = (line: string): boolean => /[,;\t]/.test(line) && !line.includes("|");
  const hasRows = /\.[ct]sv$/i.test(file.path)
    ? filled.some(isRow) || seemsIdHeader(filled[0] ?? "")
    : filled.every(isRow);
  if (filled.length === 0 || !(hasRows || format === "csv" || Object.keys(columns).length > 0))
    return lineRecords(textChunks(file), likelyIds(filled));
  throw refused(
    file.path,
    "as a whole",
    `No header names the column ${showValue(columns.id ?? "id")}. Say which column has the ids: --column id=NAME, or the option ` +
      'columns. If each line is an id, set format to "ids".',
  );
}

/** Reads the file as UTF-8. PowerShell and spreadsheets also write UTF-16, with a byte order mark. */
async function* textChunks({ path, handle, size, mtimeMs }: OpenFile): AsyncGenerator<Buffer, undefined> {
  let decoder: InstanceType<typeof TextDecoder> | undefined;
  let position = 0;
  for (;;) {
    const read = await handle.read(Buffer.allocUnsafe(chunkBytes), 0, chunkBytes, position);
    if (read.bytesRead === 0) break;
    const chunk = read.buffer.subarray(0, read.bytesRead);
    const mark = position === 0 ? chunk.toString("hex", 0, 2) : "";
    if (mark === "fffe" || mark === "feff")
      decoder = new TextDecoder(mark === "fffe" ? "utf-16le" : "utf-16be");
    position += chunk.length;
    yield decoder === undefined ? chunk : Buffer.from(decoder.decode(chunk, { stream: true }));
  }
  const now = await handle.stat();
  if (now.size !== size || now.mtimeMs !== mtimeMs || position !== size)
    throw refused(path, `at byte ${position}`, "The file changed while it was read.");
  return undefined;
}

async function* arrayRecords(file: OpenFile, columns: SentColumns): AsyncGenerator<ListRecord> {
  const refusal = (why: string): Error => refused(file.path, "as a whole", why);
  if (file.size > maxArrayBytes)
    throw refusal("It is a JSON array over the limit of 64 MiB. Put each item on a line: jq -c '.[]' FILE");
  const text = decodeUtf8(await buffer(textChunks(file)));
  if (text === undefined) throw refusal("It is not valid UTF-8.");
  const error = jsonSyntaxError(text);
  if (error !== undefined) throw refusal(`It cannot be read as a JSON array: ${error}.`);
  for (const [at, item] of (JSON.parse(withoutByteOrderMark(text)) as unknown[]).entries())
    yield {
      place: `item ${at + 1}`,
      fields: typeof item === "string" ? { id: item } : objectFields(item, columns),
    };
}
