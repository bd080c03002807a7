/** The separators of one interchange, as bytes. `release` escapes the next byte. -1 if there is none. */
export interface EdiSyntax {
  readonly component: number;
  readonly element: number;
  readonly release: number;
  readonly terminator: number;
  /** Whether line breaks count as part of values, as in release 0.1.0. */
  readonly keepsLineBreaks?: true;
}

/** The longest segment that is read, in bytes. Those of an envelope are far shorter. */
export const maxEnvelopeSegment = 4_096;

/** The most elements and components that are read from a segment. Those of an envelope have less than half as many. */
const maxParts = 64;

/** The position of the terminator of the segment that begins at `from`, or -1. */
export function segmentEnd(bytes: Uint8Array, from: number, { release, terminator }: EdiSyntax): number {
  for (let at = from; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === terminator) return at;
    if (byte === release) at = isLineBreak(terminator) ? at + 1 : skipLineBreaks(bytes, at + 1);
  }
  return -1;
}

/**
 * Returns the elements of a segment, each as a list of components, without release characters and line breaks. Element 0 is the tag. Reads
 * no further than `maxEnvelopeSegment` and `maxParts`.
 */
export function segmentElements(
  bytes: Uint8Array,
  start: number,
  end: number,
  { component, element, release, keepsLineBreaks }: EdiSyntax,
  decode: (part: Uint8Array) => string | undefined,
): (readonly (string | undefined)[])[] {
  const elements: (string | undefined)[][] = [[]];
  let part: number[] = [];
  let parts = 0;
  const close = (): void => {
    parts++;
    elements.at(-1)!.push(decode(Uint8Array.from(part)));
    part = [];
  };
  const stop = Math.min(end, start + maxEnvelopeSegment);
  for (let at = start; at < stop && parts < maxParts; at++) {
    const byte = bytes[at]!;
    if (byte === element || byte === component) {
      close();
      if (byte === element) elements.push([]);
    } else if (keepsLineBreaks || !isLineBreak(byte)) {
      if (byte === release && at + 1 < stop) at = Math.min(stop - 1, skipLineBreaks(bytes, at + 1));
      part.push(bytes[at]!);
    }
  }
  close();
  return elements;
}

/** The position of the next byte that is not white space. */
export function skipWhiteSpace(bytes: Uint8Array, from: number): number {
  let at = from;
  while (at < bytes.length && (bytes[at] === 0x20 || (bytes[at]! >= 0x09 && bytes[at]! <= 0x0d))) at++;
  return at;
}

/** Skips what tools put around interchanges: white space, byte order marks, NUL, and the end-of-file mark of DOS. */
export function skipFiller(bytes: Uint8Array, from: number): number {
  for (let at = skipWhiteSpace(bytes, from); ; at = skipWhiteSpace(bytes, at)) {
    if (bytes[at] === 0xef && bytes[at + 1] === 0xbb && bytes[at + 2] === 0xbf) at += 3;
    // A file of nothing but NUL is damaged, not empty.
    else if (from > 0 && (bytes[at] === 0x00 || bytes[at] === 0x1a)) at++;
    else return at;
  }
}

/** Whether a byte is CR or LF. */
export const isLineBreak = (byte: number | undefined): boolean => byte === 0x0a || byte === 0x0d;

function skipLineBreaks(bytes: Uint8Array, from: number): number {
  let at = from;
  while (isLineBreak(bytes[at])) at++;
  return at;
}

/** Whether these ASCII letters are at `from`, with or without a line break among them. */
export function startsWith(bytes: Uint8Array, from: number, letters: string): boolean {
  for (let i = 0, at = from; i < letters.length; i++, at = skipLineBreaks(bytes, at + 1))
    if (bytes[at] !== letters.charCodeAt(i)) return false;
  return true;
}

/** Reads UNA or ISA, which have a fixed length and end with the terminator. `undefined` if the file ends before. */
export function fixedSegment(
  file: Uint8Array,
  from: number,
  length: number,
): { readonly bytes: Uint8Array; readonly end: number } | undefined {
  const bytes = new Uint8Array(length);
  let at = from;
  for (let i = 0; i < length; i++) {
    const next = skipLineBreaks(file, at);
    // In the last place, a line break is the terminator if the next segment follows it.
    if (i < length - 1 || !/[A-Z\s]/.test(String.fromCharCode(file[next] ?? 0x20))) at = next;
    if (at >= file.length) return undefined;
    bytes[i] = file[at++]!;
  }
  return { bytes, end: at };
}

/** Says why no interchange begins at `at`. */
export function wrongBeginning(file: Uint8Array, at: number, expected: string): string {
  const start = Buffer.from(file.subarray(at, at + 3)).toString("hex");
  if (/^(?:fffe|feff|(?:55|49)00|00(?:55|49))/.test(start))
    return "it is UTF-16, and must be converted first";
  if (/^(?:e4d5c[12]|c9e2c1)/.test(start)) return "it is EBCDIC, and must be converted first";
  if (/^(?:1f8b|504b03)/.test(start)) return "it is compressed, and must be unpacked first";
  return `it does not begin with ${expected}`;
}
