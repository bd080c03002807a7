import { createReadStream, readFileSync } from "node:fs";
import { stat } from "node:fs/promises";
import { codeOf } from "../../errors.ts";
import { UsageError } from "../exit-codes.ts";

/** The most bytes of a file that a command loads at once, unless `--max-file-bytes` says otherwise. */
export const maxDocumentBytes: number = 64 * 1024 * 1024;

/** The error for a file that is too large to load. */
export const tooLarge = (name: string, maxBytes: number): UsageError =>
  new UsageError(
    `${name} is too large: the limit for one document is ${maxBytes} bytes. ` +
      "If it is a JSON array of messages, put each on a line: jq -c '.[]' FILE",
  );

/** Reads a small text file in UTF-8, or in UTF-16 as PowerShell writes it. Throws a usage error that calls the file `name`. */
export function readTextFile(path: string, name: string = path): string {
  let bytes: Buffer;
  try {
    bytes = readFileSync(path);
  } catch (error) {
    const why =
      { ENOENT: "there is no such file", EISDIR: "it is a directory" }[codeOf(error)] ?? codeOf(error);
    throw new UsageError(`${name} cannot be read: ${why}.`);
  }
  const utf16 = { fffe: "utf-16le", feff: "utf-16be" }[bytes.toString("hex", 0, 2)];
  const text = new TextDecoder(utf16).decode(bytes);
  if (text.includes("\0")) throw new UsageError(`${name} cannot be read: it is not UTF-8. Save it as UTF-8.`);
  return text;
}

/** A file, a pipe, or stdin for `-`, of which only as much is loaded as the command needs. */
export class CommandInput {
  readonly #path: string;
  readonly #rest: AsyncIterableIterator<Buffer>;
  readonly #loaded: Buffer[] = [];
  #length = 0;

  constructor(path: string) {
    this.#path = path;
    this.#rest = (async function* (): AsyncGenerator<Buffer> {
      yield* (path === "-" ? process.stdin : createReadStream(path)) as AsyncIterable<Buffer>;
    })();
  }

  /** Returns at least this many bytes from the beginning, or all that there are. */
  async beginning(bytes: number): Promise<Buffer> {
    while (this.#length < bytes) {
      const next = await this.#rest.next();
      if (next.done === true) break;
      this.#loaded.push(next.value);
      this.#length += next.value.length;
    }
    return Buffer.concat(this.#loaded);
  }

  /** Returns everything. Throws a usage error if that is over the limit. */
  async whole(maxBytes: number = maxDocumentBytes): Promise<Buffer> {
    const size = this.#path === "-" ? 0 : (await stat(this.#path)).size;
    const bytes = size > maxBytes ? undefined : await this.beginning(maxBytes + 1);
    if (bytes !== undefined && bytes.length <= maxBytes) return bytes;
    await this.close();
    throw tooLarge(this.#path === "-" ? "stdin" : this.#path, maxBytes);
  }

  /** Reads everything from the beginning, without keeping it. */
  async *chunks(): AsyncGenerator<Buffer> {
    yield* this.#loaded.splice(0);
    yield* this.#rest;
  }

  async close(): Promise<void> {
    await this.#rest.return?.();
  }
}
