import { basename } from "node:path";
import type { Readable } from "node:stream";
import type { Source } from "../../inbox/source.ts";
import { usualMaxLineBytes } from "../../message/limits.ts";
import { toFormat, type FormatChoice } from "../../message/formats/formats.ts";
import { FileMarks, readingMark, resumeFrom, type CheckpointStore } from "./checkpoint.ts";
import { openFile, refuseForeign, streamInput } from "./input.ts";
import { NdjsonSession, type NdjsonLimits } from "./ndjson-session.ts";
import { createLineReader } from "./read-line.ts";
import { tuned } from "../../util/tuning.ts";
import { aFunction, anything, aWholeNumber, checkOptions } from "../../util/options/option-rules.ts";
import { routeRules } from "../source-rules.ts";
import { ignore } from "../../errors.ts";

export interface NdjsonOptions {
  /** The path of a file, or a stream such as `process.stdin`. */
  readonly from: string | Readable;
  /** The format of the lines, such as `"cloudevents"` or `formats.json({ idPath: "/id", producer: "shop" })`. */
  readonly identity: FormatChoice;
  /** The tenant of all messages. Default: none. */
  readonly tenant?: string | undefined;
  /** The longest line, in bytes. Longer ones are rejected as `too-large`, with their first 64 KiB. Default 16 MiB. */
  readonly maxLineBytes?: number | undefined;
  /**
   * Remembers how far a file was processed. It does not work for a stream such as stdin. Default: every run starts at
   * the beginning.
   */
  readonly checkpoints?: CheckpointStore | undefined;
  /** Called with notices for people, for example that a run continues in the middle of a file. */
  readonly onNotice?: ((text: string) => void) | undefined;
}

export interface NdjsonProgress {
  /** Everything before this byte of the file is settled. */
  readonly settledTo: number;
  /** Everything before this byte was handed over. */
  readonly handedTo: number;
  /** Lines that are in hand or wait for a retry. */
  readonly unsettled: number;
  /** Parts of lines that are not messages, counted by reason. */
  readonly ignored: Readonly<Record<string, number>>;
}

export interface NdjsonSource extends Source {
  /** Returns how far the source is. */
  progress(): NdjsonProgress;
}

const usualLimits: NdjsonLimits = {
  maxBatch: 500,
  maxUnsettled: 10_000,
  maxUnsettledBytes: 64 * 1024 * 1024,
  now: () => performance.now(),
};

/**
 * Reads newline-delimited JSON from a file or a stream, in constant memory. A line that cannot be read becomes a rejected
 * message with its position. The source ends when everything is settled. Throws `invalid-option`. `start` rejects with
 * `source-failed` if the file cannot be read.
 */
export function ndjson(options: NdjsonOptions): NdjsonSource {
  checkOptions("ndjson: ", options, {
    ...routeRules,
    from: anything,
    maxLineBytes: aWholeNumber(1, 2 ** 29),
    checkpoints: anything,
    onNotice: aFunction,
  });
  const {
    from,
    identity,
    tenant,
    checkpoints,
    maxLineBytes = usualMaxLineBytes,
    onNotice = ignore,
  } = options;
  const fileName = typeof from === "string" ? basename(from) : "stdin";
  const reader = createLineReader({ identity, tenant, fileName, maxLineBytes });
  let session: NdjsonSession | undefined;

  return {
    name: `ndjson:${fileName}`,
    temporary: true,
    format: toFormat(identity),
    tenant,
    async start(intake) {
      const input = typeof from === "string" ? await openFile(from) : streamInput(from);
      try {
        // Only a file can be continued.
        const store = input.path === undefined ? undefined : checkpoints;
        const key = `ndjson:${input.path}`;
        refuseForeign(input, await input.read(0, 65_536));
        const marks = new FileMarks(input, readingMark(toFormat(identity), tenant));
        const resume = await resumeFrom(input, await store?.load(key), marks);
        if (resume.notice !== undefined) onNotice(resume.notice);
        session = new NdjsonSession({
          input,
          reader,
          intake,
          resume,
          maxLineBytes,
          limits: tuned(options, usualLimits),
          saving: store && { store, key, marks, onFailure: onNotice },
        });
      } catch (error) {
        // Node.js ends the process when it collects a file that is still open.
        await input.close();
        throw error;
      }
    },
    settle: async (settlements) => session?.settle(settlements),
    stop: async () => session?.stop(),
    close: async () => session?.close(),
    progress: () => ({
      ...(session?.progress() ?? { settledTo: 0, handedTo: 0, unsettled: 0 }),
      ignored: reader.ignored(),
    }),
  };
}
