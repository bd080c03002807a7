import type { Command } from "commander";
import { statSync } from "node:fs";
import { basename } from "node:path";
import { unreadEntries } from "../../brokers/files/document-files.ts";
import { documents } from "../../brokers/files/documents.ts";
import type { CheckpointStore } from "../../brokers/files/checkpoint.ts";
import { ndjson } from "../../brokers/files/ndjson.ts";
import type { Source } from "../../inbox/source.ts";
import { captured } from "../../message/formats/captured.ts";
import type { Format } from "../../message/formats/format.ts";
import { beginningOfFile, chooseIdentity } from "./file-identity.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { sayDoubts } from "../output/left.ts";
import { showList, showValue } from "../../util/show-value.ts";
import { routeOption, wholeNumber } from "../flags/options.ts";

/** The values of `addSourceOptions`. */
export interface SourceFlags {
  readonly route?: string;
  readonly tenant?: string | undefined;
  readonly maxLineBytes?: number;
  readonly maxFileBytes?: number;
}

/** A source, and the format of the route that reads it. */
export interface RunSourceOptions extends SourceFlags {
  readonly source: string;
  readonly routeFormat: Format;
}

/** Adds the options of the commands that give a source to a route. */
export const addSourceOptions = (command: Command): Command =>
  command
    .addOption(routeOption())
    .option("--tenant <name>", "the tenant of all messages")
    .option("--max-line-bytes <n>", "reject longer lines", wholeNumber(1, 512 * 1024 * 1024))
    .option("--max-file-bytes <n>", "reject larger documents", wholeNumber(1, 1024 * 1024 * 1024));

/** What a run tells of its source. */
export interface RunProgress {
  /** Lines or files that were handed over and are not settled. */
  readonly unsettled: number;
  /** How much of the source is done, from 0 to 1; `undefined` if it is unknown. */
  readonly done: number | undefined;
  readonly ignored: Readonly<Record<string, number>>;
}

export interface RunSource {
  readonly source: Source;
  progress(): RunProgress;
}

/** What the options ask for, checked before the database is opened; `open` makes the source of it. */
export interface RunSourcePlan {
  /** Whether it is a broker, which forgets each message that the run has acknowledged. */
  readonly isBroker?: true;
  open(checkpoints: CheckpointStore): RunSource;
}

/**
 * The source that the options mean: a file of lines, or whole documents. Throws a usage error for options that do not fit
 * together, and for a file that is not text.
 */
export async function planSource(options: RunSourceOptions, io: Io): Promise<RunSourcePlan> {
  const { say } = io;
  const { source: from, tenant, maxLineBytes, maxFileBytes } = options;
  const { routeFormat: format } = options;
  const whole = await hasDocuments(options, io);
  if (whole && from === "-")
    throw new UsageError(`Stdin is read line by line, and ${format.name} has whole documents: give a file.`);
  if (whole && maxLineBytes !== undefined)
    say("warning: --max-line-bytes is ignored, because whole documents are read.");
  if (!whole && maxFileBytes !== undefined)
    say("warning: --max-file-bytes is ignored, because lines are read.");

  function openDocuments(checkpoints: CheckpointStore): RunSource {
    const identity = captured(format);
    const source = documents({ from, identity, tenant, maxFileBytes, checkpoints, onNotice: say });
    const progress = (): RunProgress => {
      const { unsettled, ignored, files, totalFiles } = source.progress();
      return { unsettled, ignored, done: totalFiles === 0 ? undefined : files / totalFiles };
    };
    return { source, progress };
  }

  function openLines(checkpoints: CheckpointStore): RunSource {
    const input = from === "-" ? process.stdin : from;
    const source = ndjson({
      from: input,
      identity: format,
      tenant,
      maxLineBytes,
      checkpoints,
      onNotice: say,
    });
    const size = from === "-" ? undefined : statSync(from, { throwIfNoEntry: false })?.size;
    const progress = (): RunProgress => {
      const { unsettled, ignored, settledTo } = source.progress();
      return { unsettled, ignored, done: size ? Math.min(settledTo / size, 1) : undefined };
    };
    return { source, progress };
  }

  return { open: whole ? openDocuments : openLines };
}

/** Finds out whether the source has lines or whole documents. */
async function hasDocuments(
  { source: from, routeFormat, maxFileBytes }: RunSourceOptions,
  io: Io,
): Promise<boolean> {
  const isStdin = from === "-";
  if (!isStdin && statSync(from, { throwIfNoEntry: false })?.isDirectory() === true) {
    const unread = (await unreadEntries(from)).map((name) => showValue(name));
    sayDoubts(io, [
      unread.length > 0 && `Not read: ${showList(unread)}. Give each as a --source of its own.`,
    ]);
    return true;
  }
  const beginning = isStdin ? new Uint8Array() : await beginningOfFile(from, maxFileBytes);
  const identity = chooseIdentity(basename(from), beginning, { routeFormat }, io.say);
  if (typeof identity === "string") throw new UsageError(identity);
  return identity.whole;
}
