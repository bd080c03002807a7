import { open, realpath, type FileHandle } from "node:fs/promises";
import type { Readable } from "node:stream";
import { InboxError } from "../../errors.ts";
import { cannotRead } from "./cannot-read.ts";

/** A file or a stream to read lines from. A stream can be read once, from its beginning. */
export interface Input {
  /** The name for logs: the given path of the file, or `stdin`. */
  readonly name: string;
  /** The real path of the file; `undefined` for a stream. */
  readonly path: string | undefined;
  /** Reads the bytes from a position to the end. */
  chunks(from: number): AsyncIterable<Uint8Array>;
  /** The current size of the file, in bytes; 0 for a stream. */
  size(): Promise<number>;
  /** Reads some bytes of a file, or fewer at its end; none of a stream. */
  read(from: number, length: number): Promise<Uint8Array>;
  /** Ends `chunks`, even while it waits. */
  stop(): void;
  close(): Promise<void>;
}

const chunkBytes = 256 * 1024;

/** Opens a file. Throws `source-failed` if it cannot be read. */
export async function openFile(path: string): Promise<Input> {
  let handle: FileHandle;
  let realPath: string;
  try {
    realPath = await realpath(path);
    handle = await open(path, "r");
  } catch (error) {
    throw cannotRead(path, error);
  }
  const info = await handle.stat();
  if (!info.isFile()) {
    await handle.close();
    const kind = info.isDirectory() ? "a directory" : "not a regular file";
    throw new InboxError("source-failed", `${path} is ${kind}.`);
  }
  let stopped = false;
  return {
    name: path,
    path: realPath,
    async *chunks(from) {
      let position = from;
      while (!stopped) {
        const buffer = Buffer.allocUnsafe(chunkBytes);
        const { bytesRead } = await handle.read(buffer, 0, chunkBytes, position);
        if (bytesRead === 0) return;
        position += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    },
    size: async () => (await handle.stat()).size,
    async read(from, length) {
      const buffer = Buffer.allocUnsafe(length);
      let filled = 0;
      while (filled < length) {
        const { bytesRead } = await handle.read(buffer, filled, length - filled, from + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      return buffer.subarray(0, filled);
    },
    stop: () => (stopped = true),
    close: () => handle.close(),
  };
}

/** Reads a stream, such as `process.stdin`. */
export function streamInput(stream: Readable): Input {
  let stopped = false;
  return {
    name: "stdin",
    path: undefined,
    async *chunks() {
      try {
        for await (const chunk of stream) {
          if (stopped) return;
          yield typeof chunk === "string" ? Buffer.from(chunk) : (chunk as Uint8Array);
        }
      } catch (error) {
        // `stop` destroys the stream, which ends this loop with an error.
        if (!stopped) throw error;
      }
    },
    size: async () => 0,
    read: async () => new Uint8Array(),
    stop() {
      stopped = true;
      stream.destroy();
    },
    close: async () => undefined,
  };
}

/** Throws `source-failed` if the first bytes show that this is not text in UTF-8. Otherwise, every line would be rejected. */
export function refuseForeign(input: Input, head: Uint8Array): void {
  const reason = foreignFormat(head);
  if (reason !== undefined)
    throw new InboxError("source-failed", `${input.name} is not UTF-8 text: ${reason}`);
  if (!isSpread(head)) return;
  throw new InboxError(
    "source-failed",
    `${input.name} is JSON that is spread over lines, and is read line by line. Put each message on a line: jq -c . FILE, or for an array jq -c '.[]' FILE`,
  );
}

/** Whether a file begins with JSON that goes on in the next line. A broken first line of NDJSON is followed by an object. */
export function isSpread(beginning: Uint8Array): boolean {
  const [first = "", second] = Buffer.from(beginning.subarray(0, 65_536))
    .toString()
    .trimStart()
    .split(/\n\s*/, 2);
  if (second === undefined) return false;
  const isOpen = /[[{,]$/.test(first.trimEnd());
  if (first.startsWith("[")) return isOpen || (first.trimEnd().endsWith("}") && /^[,\]]/.test(second));
  return (
    first.startsWith("{") &&
    isOpen &&
    (!second.startsWith("{") || /\[$|\},$/.test(first.trimEnd())) &&
    (second !== "" || first.trim() === "{")
  );
}

/** Tells by the first bytes why a file is not text in UTF-8, with the command to convert it, or returns `undefined`. */
export function foreignFormat([first, second, third, fourth]: Uint8Array): string | undefined {
  if (first === 0x1f && second === 0x8b) return "it is compressed by gzip. Unpack it: gzip -dc FILE";
  if (first === 0x28 && second === 0xb5 && third === 0x2f) {
    return "it is compressed by Zstandard. Unpack it: zstd -dc FILE";
  }
  if (first === 0x50 && second === 0x4b && third === 0x03)
    return "it is a ZIP archive or a spreadsheet. Unpack it, or save it as text.";
  if (first && third && second === 0 && fourth === 0)
    return "it is UTF-16. Convert it: iconv -f UTF-16LE -t UTF-8 FILE";
  if ((first === 0xff && second === 0xfe) || (first === 0xfe && second === 0xff)) {
    return "it is UTF-16. Convert it: iconv -f UTF-16 -t UTF-8 FILE";
  }
  return undefined;
}
