import type { PayloadNotes } from "../same-payload.ts";
import { isLineBreak, segmentEnd, skipWhiteSpace, type EdiSyntax } from "./edi-scanner.ts";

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

/** What follows each terminator in the three usual layouts: one line, or a line for each segment. */
const usualLineEnds: readonly string[] = ["", "\n", "\r\n"];

/**
 * Makes copies that differ only in line ends, or in white space between segments, duplicates. A usual layout is stored with its own
 * fingerprint, which any copy can make again. Any other is stored with that of the first usual layout.
 */
export const layoutNotes = (asSent: Uint8Array, payload: Uint8Array, syntax: EdiSyntax): PayloadNotes => ({
  comparedPayload() {
    for (const layout of usualLayouts(payload, syntax))
      if (Buffer.compare(layout, payload) === 0) return payload;
    const [first = payload] = usualLayouts(payload, syntax);
    return first;
  },
  *otherPayloads() {
    yield* usualLayouts(payload, syntax);
    // Earlier releases stored these, whatever their layout.
    yield asSent;
    if (!isLineBreak(syntax.terminator)) yield inOneLine(asSent);
  },
});

function* usualLayouts(segments: Uint8Array, syntax: EdiSyntax): Generator<Uint8Array, void> {
  const terminator = String.fromCharCode(syntax.terminator);
  const endings = isLineBreak(syntax.terminator)
    ? ["\n", "\r\n", "\r"]
    : usualLineEnds.map((lineEnd) => terminator + lineEnd);
  for (const ending of endings) yield layOut(segments, syntax, Buffer.from(ending, "latin1"));
}

/** Writes each segment without line breaks, and `ending` behind it. The last one ends with the first byte of `ending`. */
function layOut(segments: Uint8Array, syntax: EdiSyntax, ending: Uint8Array): Uint8Array {
  let count = 0;
  for (const byte of segments) if (byte === syntax.terminator) count++;
  const layout = Buffer.alloc(segments.length + (count + 1) * ending.length);
  let length = 0;
  for (let at = 0; at < segments.length; at = skipWhiteSpace(segments, at + 1)) {
    const found = segmentEnd(segments, at, syntax);
    for (const end = found === -1 ? segments.length : found; at < end; at++)
      if (!isLineBreak(segments[at])) layout[length++] = segments[at]!;
    for (const byte of ending) layout[length++] = byte;
  }
  return layout.subarray(0, length - ending.length + 1);
}
