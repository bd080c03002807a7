import { basename } from "node:path";
import type { Intake, Source } from "../../inbox/source.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { Format } from "../../message/formats/format.ts";
import { toFormat, type FormatChoice } from "../../message/formats/formats.ts";
import { withOrigin } from "../../message/create-message.ts";
import { isRejected, type Received } from "../../message/message.ts";
import { rejectMessage } from "../../message/reject-message.ts";
import { HandedOver } from "../handed-over.ts";
import { createItemReader, type ItemReader } from "../../message/formats/read-items.ts";
import { readingMark, type CheckpointStore } from "./checkpoint.ts";
import { documentPaths, readDocument, type DocumentFile } from "./document-files.ts";
import { withoutMasks } from "../../message/imported.ts";
import { exceptOwnOutput } from "../../message/formats/captured.ts";
import {
  aFunction,
  anything,
  aText,
  aWholeNumber,
  checkOptions,
  required,
} from "../../util/options/option-rules.ts";
import { routeRules } from "../source-rules.ts";

export interface DocumentsOptions {
  /** A file, or a directory of files. Write a file elsewhere and move it there when it is complete. */
  readonly from: string;
  /** The format: `edifact()`, `x12()` or `as4()` of `transactional-inbox/edi`, or any other. */
  readonly identity: FormatChoice;
  /** The tenant of all messages. Default: none. */
  readonly tenant?: string | undefined;
  /** The largest file, in bytes. Larger ones are rejected as `too-large`, with their first 64 KiB. Default 64 MiB. */
  readonly maxFileBytes?: number | undefined;
  /** Remembers which files are done, by name and content. Default: every run reads all files. */
  readonly checkpoints?: CheckpointStore | undefined;
  /** Called with notices for people. */
  readonly onNotice?: ((text: string) => void) | undefined;
}

export interface DocumentsProgress {
  /** Files that are done, by this run or an earlier one. */
  readonly files: number;
  /** Files that were done by an earlier run. */
  readonly skipped: number;
  /** How many files were found. */
  readonly totalFiles: number;
  /** Files with messages that are not settled: 0 or 1. */
  readonly unsettled: number;
  /** Parts of files that are not messages, counted by reason. */
  readonly ignored: Readonly<Record<string, number>>;
}

export interface DocumentsSource extends Source {
  /** Returns how far the source is. */
  progress(): DocumentsProgress;
}

/** The header that tells the file of a rejected document: its name, and the SHA-256 of its content. */
const documentHeader = "document-file";

const mebibyte = 1024 * 1024;

/**
 * Reads documents from files, one after another by name. The next one follows when all messages of the last one are settled.
 * Throws `invalid-option`. `start` rejects with `source-failed` if the path cannot be read.
 */
export function documents(options: DocumentsOptions): DocumentsSource {
  checkOptions("documents: ", options, {
    ...routeRules,
    from: required(aText),
    maxFileBytes: aWholeNumber(1, 1024 * mebibyte),
    checkpoints: anything,
    onNotice: aFunction,
  });
  const { from, tenant, checkpoints, maxFileBytes = 64 * mebibyte, onNotice = () => undefined } = options;
  const format = toFormat(options.identity);
  const items = createItemReader(exceptOwnOutput(format));
  let session: DocumentsSession | undefined;

  return {
    name: `documents:${basename(from)}`,
    temporary: true,
    format,
    tenant,
    async start(intake) {
      const paths = await documentPaths(from, options.onNotice ?? intake.warn);
      const parts = { paths, format, items, intake, tenant, maxFileBytes, checkpoints, onNotice };
      session = new DocumentsSession(parts);
    },
    settle: async (settlements) => session?.handedOver.settle(settlements),
    stop: async () => session?.handedOver.stop(),
    close: async () => session?.close(),
    progress: () => ({
      ...(session?.progress() ?? { files: 0, skipped: 0, totalFiles: 0, unsettled: 0 }),
      ignored: items.ignored(),
    }),
  };
}

interface SessionParts {
  readonly paths: readonly string[];
  readonly format: Format;
  readonly items: ItemReader;
  readonly intake: Intake;
  readonly tenant: string | undefined;
  readonly maxFileBytes: number;
  readonly checkpoints: CheckpointStore | undefined;
  readonly onNotice: (text: string) => void;
}

/** Works through a list of files. */
class DocumentsSession {
  readonly #parts: SessionParts;
  readonly handedOver: HandedOver;
  /** What is saved for a finished file. Release 0.1.0 saved only "done". */
  readonly #done: string;
  #files = 0;
  #skipped = 0;
  #saveFails = false;
  #closed = false;
  readonly #reading: Promise<void>;

  constructor(parts: SessionParts) {
    this.#parts = parts;
    this.#done = `done ${readingMark(parts.format, parts.tenant)}`;
    this.handedOver = new HandedOver(parts.intake);

    this.#reading = this.handedOver.endAfter(this.#readAll());
  }

  progress(): Omit<DocumentsProgress, "ignored"> {
    return {
      files: this.#files,
      skipped: this.#skipped,
      totalFiles: this.#parts.paths.length,
      unsettled: this.handedOver.count,
    };
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.handedOver.stop();
    await this.#reading;
  }

  async #readAll(): Promise<void> {
    const { paths, format, maxFileBytes, checkpoints, onNotice } = this.#parts;
    for (const path of paths) {
      if (this.handedOver.stopped) return;
      const file = await readDocument(path, maxFileBytes);
      const key = `document:${format.name}:${file.name}:${file.sha256}`;
      const saved = await checkpoints?.load(key);
      if (saved === this.#doneMark(file) || saved === this.#done || saved === "done") this.#skipped++;
      else if (!(await this.#process(file, key, saved === "begun"))) return;
      this.#files++;
    }
    if (this.#skipped > 0) onNotice(`${this.#skipped} of ${paths.length} files were done before.`);
  }

  /** Hands a file over and waits until it is settled. Returns false if the source was closed before. */
  async #process(file: DocumentFile, key: string, begunBefore: boolean): Promise<boolean> {
    const messages = await this.#messagesIn(file);
    if (messages.length > 0) {
      // If the process dies, the next run knows by this mark that it hands the file over again.
      await this.#save(key, "begun");
      if (this.handedOver.stopped) return false;
      const place = { start: this.#files, bytes: file.bytes.length };
      await this.#parts.intake.deliver(this.handedOver.add(place, messages, begunBefore));
      // After a stop, messages in hand can still be settled until the source is closed.
      while (!this.#closed && this.handedOver.count > 0) await this.handedOver.changed();
    }
    if (this.handedOver.count > 0) return false;
    await this.#save(key, this.#doneMark(file));
    return true;
  }

  /** A file that was too large is read again once the limit allows it. */
  #doneMark({ tooLarge }: DocumentFile): string {
    return tooLarge ? "too large" : this.#done;
  }

  async #messagesIn(file: DocumentFile): Promise<readonly Received[]> {
    const { items, tenant, maxFileBytes } = this.#parts;
    const { name, bytes, sha256, tooLarge } = file;
    const received = tooLarge
      ? [rejectTooLarge(file, maxFileBytes)]
      : await items.readAsync({ body: bytes, channel: name, tenant });
    return received.map(withoutMasks).map((one, index) => {
      const origin = { source: name, position: String(index + 1) };
      if (!isRejected(one)) return withOrigin(one, origin);
      const headers = { ...one.headers, [documentHeader]: `${name}:${sha256}` };
      return withOrigin({ ...one, headers }, origin);
    });
  }

  async #save(key: string, value: string): Promise<void> {
    try {
      await this.#parts.checkpoints?.save(key, value);
      this.#saveFails = false;
    } catch (error) {
      // The next run reads the file again, and finds duplicates.
      if (!this.#saveFails) {
        this.#parts.onNotice(`The list of finished files cannot be saved: ${errorToLog(error)}`);
      }
      this.#saveFails = true;
    }
  }
}

const rejectTooLarge = ({ size, bytes, sha256 }: DocumentFile, maxFileBytes: number): Received =>
  rejectMessage({
    code: "too-large",
    text:
      `The document has ${size} bytes, and the limit is ${maxFileBytes}. Its first ${bytes.length} bytes are kept. ` +
      `SHA-256 of the whole document: ${sha256}.`,
    bytes,
  });
