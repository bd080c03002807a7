import { createHash, type Hash } from "node:crypto";

/** A line that is not blank, without its line ending. */
export interface Line {
  /** Counts from 1, where the splitter began. */
  readonly number: number;
  /** Where the line starts in the file, in bytes. */
  readonly start: number;
  /** Where the next line starts. */
  readonly end: number;
  /** The line, or the first bytes of one that is too long. This is a copy, so it keeps no larger buffer in memory. */
  readonly bytes: Buffer;
  /** The length without the line ending. */
  readonly length: number;
  /** If the line is too long, the SHA-256 of the whole line, in hex. */
  readonly tooLong: string | undefined;
}

export interface LineSplitter {
  /** Adds bytes, and returns the lines that are complete now. */
  push(chunk: Uint8Array): Line[];
  /** Ends the input, and returns a last line without a line feed. */
  finish(): Line | undefined;
  /** Where the current, incomplete line starts. */
  position(): number;
}

export interface LineSplitterOptions {
  /** The position of the first byte in the file. */
  readonly start: number;
  readonly maxLineBytes: number;
  /** How many bytes to keep of a line that is too long. */
  readonly keptBytes: number;
}

const lineFeed = 0x0a;
const carriageReturn = 0x0d;
const byteOrderMark = Buffer.from([0xef, 0xbb, 0xbf]);

/**
 * Splits bytes into lines at LF or CRLF. Skips blank lines and a byte order mark. Never holds more than one line of
 * `maxLineBytes` in memory.
 */
export function createLineSplitter(options: LineSplitterOptions): LineSplitter {
  const { maxLineBytes, keptBytes } = options;
  /** Where the current line starts, and how many bytes it has so far. */
  let start = options.start;
  let length = 0;
  let number = 0;
  let parts: Uint8Array[] = [];
  /** Once the line is too long, `parts` keeps only its beginning, and the rest is hashed. */
  let hash: Hash | undefined;

  function gather(piece: Uint8Array): void {
    length += piece.length;
    if (hash !== undefined) return void hash.update(piece);
    parts.push(piece);
    // A carriage return and a byte order mark do not count for the limit.
    if (length > maxLineBytes + 1 + (start === 0 ? byteOrderMark.length : 0)) cutLine();
  }

  function cutLine(): void {
    const bytes = Buffer.concat(parts);
    hash = createHash("sha256").update(bytes);
    parts = [Buffer.from(bytes.subarray(0, keptBytes))];
  }

  /** Ends the current line. Returns it unless it is blank. */
  function complete(end: number): Line | undefined {
    let bytes = Buffer.concat(parts);
    if (hash === undefined) {
      if (bytes.at(-1) === carriageReturn) bytes = bytes.subarray(0, -1);
      if (start === 0 && bytes.subarray(0, 3).equals(byteOrderMark)) bytes = bytes.subarray(3);
      if (bytes.length > maxLineBytes) cutLine();
    }
    const common = { number: ++number, start, end };
    const tooLong = hash?.digest("hex");
    const line: Line =
      tooLong === undefined
        ? { ...common, bytes, length: bytes.length, tooLong }
        : { ...common, bytes: Buffer.concat(parts), length, tooLong };
    start = end;
    length = 0;
    parts = [];
    hash = undefined;
    return tooLong === undefined && isBlank(bytes) ? undefined : line;
  }

  return {
    push(chunk) {
      const lines: Line[] = [];
      let from = 0;
      for (let at = chunk.indexOf(lineFeed); at !== -1; at = chunk.indexOf(lineFeed, from)) {
        gather(chunk.subarray(from, at));
        from = at + 1;
        const line = complete(start + length + 1);
        if (line !== undefined) lines.push(line);
      }
      if (from < chunk.length) gather(chunk.subarray(from));
      return lines;
    },
    finish: () => (length === 0 ? undefined : complete(start + length)),
    position: () => start,
  };
}

function isBlank(bytes: Uint8Array): boolean {
  return bytes.every((byte) => byte === 0x20 || byte === 0x09 || byte === carriageReturn);
}
