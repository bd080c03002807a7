import { createLineSplitter, type Line } from "../../brokers/files/line-splitter.ts";
import { decodeUtf8 } from "../../message/utf8.ts";
import { objectFields, type ListRecord, type SentColumns } from "./list-record.ts";
import { parseJson } from "../../util/parse-json.ts";
import { jsonSyntaxError } from "../../message/json-syntax.ts";

/** How the lines of a file are read. */
export interface LineRule {
  readonly maxLineBytes: number;
  readonly fieldsOf: (text: string) => ListRecord["fields"];
}

/** Each line is an id, exactly as it is written. The limit is more than any id needs. */
export const exactIds: LineRule = { maxLineBytes: 65_536, fieldsOf: (id) => ({ id }) };

/**
 * For a file that only seems to hold ids. It takes off what all of its first lines have around them: the spaces of `psql -t`, or
 * quotation marks. It refuses other lines that are unlikely to be ids, because they would all be reported as missing.
 */
export function likelyIds(firstLines: readonly string[]): LineRule {
  const padded = firstLines.every((line) => line !== line.trim());
  const quoted = firstLines.every((line) => /^"[^"]*"$/.test(line));
  return {
    ...exactIds,
    fieldsOf(text) {
      const id = padded ? text.trim() : quoted ? text.replace(/^"([^"]*)"$/, "$1") : text;
      const orIds = 'set format to "ids" if this is an id.';
      if (/^\s*\{\s*"/.test(id))
        return 'It looks like JSON. Set format to "ndjson", or to "ids" if this is an id.';
      if (id !== id.trim()) return `It begins or ends with white space. Remove that, or ${orIds}`;
      if (id.includes("\r"))
        return `It has a carriage return without a line feed. Convert the line ends, or ${orIds}`;
      if (/\t| \| /.test(id))
        return `It has several columns. Add a header that names the column id, or ${orIds}`;
      return { id };
    },
  };
}

/** Each line is a JSON object. */
export const jsonLines = (columns: SentColumns): LineRule => ({
  maxLineBytes: 16 * 1024 * 1024,
  fieldsOf(text) {
    const value = parseJson(text);
    if (value !== undefined) return objectFields(value, columns);
    return `It is not valid JSON: ${jsonSyntaxError(text)?.replace("line 1, ", "")}.`;
  },
});

/** Reads the lines that are not blank, a chunk at a time. */
export async function* lineRecords(
  chunks: AsyncIterable<Uint8Array>,
  { maxLineBytes, fieldsOf }: LineRule,
): AsyncGenerator<readonly ListRecord[]> {
  const splitter = createLineSplitter({ start: 0, maxLineBytes, keptBytes: 64 });
  const recordOf = ({ number, bytes, length, tooLong }: Line): ListRecord => {
    const place = `line ${number}`;
    if (tooLong !== undefined)
      return { place, fields: `It has ${length} bytes, which is too long for an id.` };
    const text = decodeUtf8(bytes);
    return { place, fields: text === undefined ? "It is not valid UTF-8." : fieldsOf(text) };
  };
  for await (const chunk of chunks) yield splitter.push(chunk).map(recordOf);
  const last = splitter.finish();
  if (last !== undefined) yield [recordOf(last)];
}
