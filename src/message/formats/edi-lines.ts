import { isLineBreak } from "./edi-scanner.ts";

/** The record lengths of mainframes and EDI networks. */
const usualWidths: readonly number[] = [64, 72, 76, 80, 128, 132, 256, 512, 1024];

const bufferOf = (bytes: Uint8Array): Buffer => Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);

/**
 * Whether an interchange was cut into lines of one length, regardless of its segments. Those line breaks are not part of the
 * document. Any others may be, as in free text. `interchange` is a view of `file`, and ends with its terminator.
 */
export function isWrapped(file: Uint8Array, interchange: Uint8Array): boolean {
  const terminator = interchange.at(-1);
  const start = interchange.byteOffset - file.byteOffset;
  const text = bufferOf(file.subarray(0, start + interchange.length));
  let at = text.indexOf(0x0a, start);
  if (at === -1 || isLineBreak(terminator)) return false;
  let lineStart = text.lastIndexOf(0x0a, start) + 1 || (text[0] === 0xef ? 3 : 0);
  let width: number | undefined;
  let lines = 0;
  let cutsSegment = false;
  for (; at !== -1; lineStart = at + 1, at = text.indexOf(0x0a, lineStart)) {
    const end = text[at - 1] === 0x0d ? at - 1 : at;
    width ??= end - lineStart;
    if (end - lineStart !== width) return false;
    cutsSegment ||= text[end - 1] !== terminator;
    lines++;
  }
  return cutsSegment && (lines > 1 || usualWidths.includes(width!));
}

/** Returns a copy without CR and LF. */
export function inOneLine(bytes: Uint8Array): Uint8Array {
  const line = Buffer.alloc(bytes.length);
  let length = 0;
  for (const byte of bytes) if (!isLineBreak(byte)) line[length++] = byte;
  return line.subarray(0, length);
}

/** The same segments as they came, in one line, and with a line for each: a copy may have been saved in any of these ways. */
export function* layoutsOf(segments: Uint8Array): Generator<Uint8Array, void> {
  yield segments;
  if (isLineBreak(segments.at(-1))) return;
  const line = inOneLine(segments);
  yield line;
  const text = bufferOf(line).toString("latin1");
  const terminator = text.slice(-1);
  for (const lineEnd of ["\n", "\r\n"]) {
    const lines = text
      .slice(0, -1)
      .replaceAll(terminator, (found, at: number) => (text[at - 1] === "?" ? found : found + lineEnd));
    yield Buffer.from(lines + terminator, "latin1");
  }
}
