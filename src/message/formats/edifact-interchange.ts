import {
  fixedSegment,
  isLineBreak,
  maxEnvelopeSegment,
  segmentElements,
  segmentEnd,
  skipFiller,
  skipWhiteSpace,
  startsWith,
  wrongBeginning,
  type EdiSyntax,
} from "./edi-scanner.ts";
import { edifactDecoder } from "./edifact-charset.ts";

/** One interchange of an EDIFACT file. Texts are decoded with the character set that it names. */
export interface Interchange {
  /** From UNA or UNB to the end of UNZ, undecoded. */
  readonly bytes: Uint8Array;
  readonly sender: EdiParty;
  readonly recipient: EdiParty;
  /** The interchange control reference. It is text, not a number. */
  readonly reference: string | undefined;
  /** The date (YYMMDD or YYYYMMDD) and time of preparation, in an unknown time zone. */
  readonly date: string;
  readonly time: string;
  readonly test: boolean;
  /** The syntax identifier, such as UNOC. */
  readonly charset: string;
  readonly syntax: EdiSyntax;
  /** The type of its first message, such as ORDERS. */
  readonly messageType: string | undefined;
  /** What is wrong with its envelope, if anything. */
  readonly problem: string | undefined;
  /** How release 0.1.0 read a UNB with a line break in it. */
  readonly former?: Header | undefined;
}

export interface EdiParty {
  /** The party's id in the interchange's header. */
  readonly id: string;
  /** The code for the kind of id. */
  readonly qualifier: string;
}

const standard: EdiSyntax = { component: 0x3a, element: 0x2b, release: 0x3f, terminator: 0x27 };
const unknownParty: EdiParty = { id: "", qualifier: "" };
const unknownHeader: Header = {
  sender: unknownParty,
  recipient: unknownParty,
  reference: undefined,
  date: "",
  time: "",
  test: false,
  charset: "",
  problem: undefined,
};

/**
 * Reads the interchanges of a file. Never throws. Bytes that are not an interchange are returned as one with a `problem`, so
 * that nothing is dropped silently.
 */
export function* readInterchanges(file: Uint8Array): Generator<Interchange, void> {
  let at = skipFiller(file, 0);
  while (at < file.length) {
    const interchange = readInterchange(file, at);
    yield interchange;
    at = skipFiller(file, at + interchange.bytes.length);
  }
}

function readInterchange(file: Uint8Array, start: number): Interchange {
  let syntax = standard;
  let at = start;
  const una = startsWith(file, at, "UNA") ? fixedSegment(file, at, 9) : undefined;
  if (una !== undefined) {
    const release = una.bytes[6]!;
    syntax = {
      component: una.bytes[3]!,
      element: una.bytes[4]!,
      // A space means that there is no release character.
      release: release === 0x20 ? -1 : release,
      terminator: una.bytes[8]!,
    };
    at = skipWhiteSpace(file, una.end);
  }
  const unreadable = { ...unknownHeader, syntax, bytes: file.subarray(start), messageType: undefined };
  if (!startsWith(file, at, `UNB${String.fromCharCode(syntax.element)}`)) {
    return { ...unreadable, problem: wrongBeginning(file, at, "UNB") };
  }
  const headerEnd = segmentEnd(file, at, syntax);
  if (headerEnd === -1) return { ...unreadable, problem: "its UNB never ends" };
  if (headerEnd - at > maxEnvelopeSegment) return { ...unreadable, problem: "its UNB is too long" };
  const header = readHeader(file, at, headerEnd, syntax);
  const former = file.subarray(at, headerEnd).some(isLineBreak)
    ? readHeader(file, at, headerEnd, { ...syntax, keepsLineBreaks: true })
    : undefined;

  let messages = 0;
  let groups = 0;
  let messageType: string | undefined;
  at = skipWhiteSpace(file, headerEnd + 1);
  while (at < file.length) {
    // A new interchange begins, so the trailer of this one is missing.
    if (startsWith(file, at, "UNB") || startsWith(file, at, "UNA")) break;
    const end = segmentEnd(file, at, syntax);
    if (end === -1) return close("it is cut short inside a segment", file.length);
    if (startsWith(file, at, "UNH")) {
      if (messages++ === 0)
        messageType = segmentElements(file, at, end, syntax, edifactDecoder("UNOA"))[2]?.[0];
    } else if (startsWith(file, at, "UNG")) groups++;
    else if (startsWith(file, at, "UNZ")) {
      const trailer = segmentElements(file, at, end, syntax, edifactDecoder(header.charset));
      return close(trailerProblem(trailer), end + 1);
    }
    at = skipWhiteSpace(file, end + 1);
  }
  return close("it has no UNZ", at);

  function close(problem: string | undefined, end: number): Interchange {
    return {
      ...header,
      former,
      syntax,
      bytes: file.subarray(start, end),
      messageType,
      problem: header.problem ?? problem,
    };
  }

  function trailerProblem(trailer: readonly (readonly (string | undefined)[])[]): string | undefined {
    const count = trailer[1]?.[0] ?? "";
    const reference = trailer[2]?.[0];
    const expected = groups > 0 ? groups : messages;
    if (!/^\d{1,9}$/.test(count) || Number(count) !== expected) {
      return `its UNZ counts ${/^\d{1,9}$/.test(count) ? count : "nothing readable"}, and there are ${expected}`;
    }
    return reference === header.reference ? undefined : "its UNZ has another control reference than its UNB";
  }
}

/** What the UNB of an interchange says. */
export type Header = Omit<Interchange, "bytes" | "syntax" | "messageType" | "former">;

function readHeader(file: Uint8Array, start: number, end: number, syntax: EdiSyntax): Header {
  const charset =
    segmentElements(file, start, Math.min(end, start + 64), syntax, edifactDecoder("UNOA"))[1]?.[0] ?? "";
  const elements = segmentElements(file, start, end, syntax, edifactDecoder(charset));
  const undecodable = elements.some((components) => components.includes(undefined));
  const party = (index: number): EdiParty => ({
    id: elements[index]?.[0] ?? "",
    qualifier: elements[index]?.[1] ?? "",
  });
  const sender = party(2);
  const recipient = party(3);
  const named = sender.id !== "" && recipient.id !== "";
  return {
    sender,
    recipient,
    reference: elements[5]?.[0],
    date: elements[4]?.[0] ?? "",
    time: elements[4]?.[1] ?? "",
    test: elements[11]?.[0] === "1",
    charset,
    problem: undecodable
      ? "its UNB is not written in the character set that it names"
      : named
        ? undefined
        : "its UNB names no sender or no recipient",
  };
}
