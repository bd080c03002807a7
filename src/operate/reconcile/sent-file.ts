import { open, stat } from "node:fs/promises";
import {
  anObjectWith,
  anyOf,
  anything,
  aText,
  checkOptions,
  type OptionRules,
} from "../../util/options/option-rules.ts";
import { fingerprintMode, type FingerprintOptions } from "../../message/fingerprint.ts";
import { recordsIn, type OpenFile } from "./file-records.ts";
import { listFields, recordMessage, type SentColumns } from "./list-record.ts";
import { refused } from "./sent-fields.ts";
import type { SentDefaults, SentMessage, SentReading, SentSource } from "./sent.ts";

export interface SentFileOptions extends SentDefaults {
  /**
   * `ids`: each line is an id, exactly as it is written. `ndjson`: an object on each line, or one JSON array. `csv`: a table with a header.
   * Fields are named like the columns of `sentQuery`. Default: by the file's name and its first lines.
   */
  readonly format?: "ids" | "ndjson" | "csv" | undefined;
  /** The names that fields have in the file, such as `{ id: "Payment ID" }`. `""` leaves a field out. */
  readonly columns?: SentColumns | undefined;
  /** How the consumer compares payloads, if the file has them. Default `{ by: "json" }`. */
  readonly fingerprint?: FingerprintOptions | undefined;
}

const rules: OptionRules<SentFileOptions> = {
  producer: aText,
  tenant: aText,
  format: anyOf("ids", "ndjson", "csv"),
  columns: anObjectWith(Object.fromEntries(listFields.map((field) => [field, aText]))),
  fingerprint: anything,
};

/**
 * What was sent, from a file of ids, JSON or CSV. Blank lines are ignored. The file is read at least twice, and must not change in the
 * meantime. If a line cannot be a message, the whole file is refused, with the number of the line.
 */
export function sentFile(path: string, options: SentFileOptions = {}): SentSource {
  checkOptions("sentFile: ", options, rules);
  const { format, columns = {} } = options;
  const mode = fingerprintMode(options.fingerprint);

  async function* read(file: OpenFile): AsyncGenerator<SentMessage[]> {
    for await (const records of await recordsIn(file, format, columns)) {
      const batch = records.map((record) => {
        const message = recordMessage(record, options, mode);
        if (typeof message === "string") throw refused(path, record.place, withTimeHint(message));
        return message;
      });
      if (batch.length > 0) yield batch;
    }
  }

  return {
    name: path,
    async open(): Promise<SentReading> {
      if (!(await stat(path)).isFile())
        throw refused(path, "as a whole", "It must be a regular file, because it is read twice.");
      const handle = await open(path, "r");
      let closing: Promise<void> | undefined;
      const { size, mtimeMs } = await handle.stat();
      return { read: () => read({ path, handle, size, mtimeMs }), close: () => (closing ??= handle.close()) };
    },
  };
}

/** An export often has a time that the comparison can do without. */
const withTimeHint = (why: string): string =>
  why.startsWith("The time ")
    ? `${why} To compare without times, use --column time= or the option columns: { time: "" }.`
    : why;
