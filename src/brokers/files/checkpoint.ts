import { createHash, hash } from "node:crypto";
import { parseJson } from "../../util/parse-json.ts";
import type { Input } from "./input.ts";
import type { Format } from "../../message/formats/format.ts";

/** Remembers the positions of sources between runs. Values are short texts. */
export interface CheckpointStore {
  /** Resolves with what was saved under this key, if anything. */
  load(key: string): Promise<string | undefined>;
  /** Replaces what is saved under this key. */
  save(key: string, value: string): Promise<void>;
}

/** How far a file was processed. */
export interface Checkpoint {
  /** Everything before this byte is settled. */
  readonly offset: number;
  /** Nothing after this byte was ever handed over. */
  readonly handedTo: number;
  /**
   * Where the last line before `offset` starts if it had no line feed. If the file has grown since, that line was not
   * complete.
   */
  readonly openLine: number | undefined;
  /** Shows whether it is still the same file. See `contentMark`. */
  readonly content: string;
  /** The digest of all bytes before `offset`. Release 0.1.0 saved neither this nor `reading`. */
  readonly prefix?: string | undefined;
  /** See `readingMark`. */
  readonly reading?: string | undefined;
}

/** Where a run starts, with a notice for people if it is not simply the beginning. */
export interface Resume {
  readonly start: number;
  readonly handedTo: number;
  /** As in the checkpoint, if the file has not grown. */
  readonly openLine: number | undefined;
  readonly notice: string | undefined;
}

const sampleBytes = 4096;

/**
 * Returns a digest of the first 4 KiB of a file and of the 4 KiB before `offset`. It stays the same if the file grows or is
 * copied, and differs for another file with the same name.
 */
async function contentMark(input: Input, offset: number): Promise<string> {
  const length = Math.min(sampleBytes, offset);
  const head = await input.read(0, length);
  const tail = await input.read(offset - length, length);
  return createHash("sha256").update(`${length}:`).update(head).update(tail).digest("hex");
}

/** Stands for how a file is read. With another format or tenant, the same bytes are other messages. */
export const readingMark = ({ name, idTokens, identityHeaders, settings }: Format, tenant = ""): string =>
  hash("sha256", JSON.stringify([name, idTokens, identityHeaders, settings, tenant])).slice(0, 16);

/** Tells what was read of a file, and how. It goes on from its last offset, so a run reads each byte only once more. */
export class FileMarks {
  readonly reading: string;
  readonly #input: Input;
  #hash = createHash("sha256");
  #hashedTo = 0;

  constructor(input: Input, reading: string) {
    this.#input = input;
    this.reading = reading;
  }

  /** Returns the marks for a checkpoint at `offset`. */
  async at(offset: number): Promise<Pick<Checkpoint, "content" | "prefix" | "reading">> {
    const content = await contentMark(this.#input, offset);
    return { content, prefix: await this.prefix(offset), reading: this.reading };
  }

  /** Returns the digest of all bytes before `offset`. Calls must not overlap. */
  async prefix(offset: number): Promise<string> {
    if (offset < this.#hashedTo) [this.#hash, this.#hashedTo] = [createHash("sha256"), 0];
    while (this.#hashedTo < offset) {
      const bytes = await this.#input.read(this.#hashedTo, Math.min(offset - this.#hashedTo, 2 ** 20));
      if (bytes.length === 0) break;
      this.#hash.update(bytes);
      this.#hashedTo += bytes.length;
    }
    return this.#hash.copy().digest("hex");
  }
}

/** Decides where to start in a file, by the position that an earlier run saved. */
export async function resumeFrom(input: Input, saved: string | undefined, marks: FileMarks): Promise<Resume> {
  if (saved === undefined) return fromStart(undefined);
  const checkpoint = parseCheckpoint(saved);
  if (checkpoint === undefined) {
    return fromStart(`The saved position of ${input.name} cannot be read. Starting at the beginning.`);
  }
  const { offset, handedTo, openLine, content, prefix, reading = marks.reading } = checkpoint;
  if (offset > 0 && reading !== marks.reading)
    return fromStart(`${input.name} was read with other options before. Starting at the beginning.`);
  const size = await input.size();
  if (
    size < offset ||
    (await contentMark(input, offset)) !== content ||
    (prefix !== undefined && prefix !== (await marks.prefix(offset)))
  ) {
    return fromStart(`${input.name} has other content than before. Starting at the beginning.`);
  }
  const grown = size > offset;
  const start = openLine !== undefined && grown ? openLine : offset;
  const notice = start === 0 ? undefined : `Continuing ${input.name} at byte ${start} of ${size}.`;
  return { start, handedTo, openLine: grown ? undefined : openLine, notice };
}

const fromStart = (notice: string | undefined): Resume => ({
  start: 0,
  handedTo: 0,
  openLine: undefined,
  notice,
});

/** Turns a checkpoint into text for the store. */
export const printCheckpoint = (checkpoint: Checkpoint): string =>
  JSON.stringify({ format: 1, ...checkpoint });

/** Reads a saved checkpoint. Returns `undefined` for any other text. */
export function parseCheckpoint(text: string): Checkpoint | undefined {
  const parsed = parseJson(text) as Partial<Record<keyof Checkpoint | "format", unknown>> | null | undefined;
  if (parsed?.format !== 1) return undefined;
  const { offset, handedTo, openLine, content, prefix, reading } = parsed;
  if (!isOffset(offset) || !isOffset(handedTo) || typeof content !== "string") return undefined;
  if (openLine !== undefined && !isOffset(openLine)) return undefined;
  const marks = typeof prefix === "string" && typeof reading === "string" ? { prefix, reading } : {};
  return { offset, handedTo, openLine, content, ...marks };
}

const isOffset = (value: unknown): value is number =>
  typeof value === "number" && Number.isSafeInteger(value) && value >= 0;
