import { anyOf, checkOptions } from "../../util/options/option-rules.ts";
import {
  fixedSegment,
  segmentElements,
  segmentEnd,
  skipFiller,
  skipWhiteSpace,
  startsWith,
  wrongBeginning,
  type EdiSyntax,
} from "./edi-scanner.ts";
import { edifactDecoder } from "./edifact-charset.ts";
import { collectItems, ignored, malformed, partsOf, readAs, refused } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { noId } from "./no-id.ts";
import { joinName } from "./join-name.ts";
import { inOneLine, isWrapped, layoutNotes } from "./edi-lines.ts";
import { noted } from "./notes.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";

export interface X12Options extends PartOptions {
  /** Whether each interchange is a message, or each functional group. Default `interchange`. */
  readonly unit?: "interchange" | "group" | undefined;
  /** `ignore` skips test interchanges (usage indicator T). `accept` handles them, with their own identities. Default `ignore`. */
  readonly test?: "ignore" | "accept" | undefined;
}

interface Group {
  readonly start: number;
  readonly end: number;
  readonly type: string;
  readonly reference: string;
}

const isaLength = 106;
const latin1 = edifactDecoder("UNOA");

const whyOf = (unit: "interchange" | "group"): Why => ({
  identity:
    unit === "interchange"
      ? "ISA13 as a text, in the name of sender and receiver with their qualifiers"
      : "ISA13 and GS06 as texts, in the name of sender and receiver with their qualifiers",
  payload:
    unit === "interchange"
      ? "the interchange from ISA to IEA, undecoded"
      : "the group from GS to GE, undecoded",
  key: "sender and receiver",
  time: "none: ISA09 and ISA10 have no time zone",
});

/**
 * ANSI X12 files. An interchange is `malformed` if its trailers do not match its headers.
 *
 * The producer names the sender and the recipient. So does the key, so that a change to an order never overtakes the
 * order.
 *
 * @remarks
 * If all your partners send under the name of one clearing house, all their messages have one key, and run one after
 * another. If a partner breaks an interchange into lines of a fixed width, the inbox joins the lines. Interchanges that
 * differ only in line ends are duplicates.
 */
export function x12(options: X12Options = {}): Format {
  checkOptions("x12: ", options, {
    ...partRules,
    unit: anyOf("interchange", "group"),
    test: anyOf("ignore", "accept"),
  });
  const { unit = "interchange", test = "ignore" } = options;
  const why = whyOf(unit);
  const format: Format = {
    name: "x12",
    identifiedBy: { id: `(the X12 ${unit} number)`, producer: "(the X12 parties)" },
    findsKey: true,
    settings: JSON.stringify([unit, test]),
    read(delivery, maxMessages) {
      const items = collectItems(delivery, readAll(partsOf(delivery)), maxMessages);
      return items.length === 0 ? ignored("a file without interchanges") : items;
    },
  };
  return withParts(options, format, { makesOwnHeaders: true });

  function* readAll(whole: RawDelivery & { readonly body: Uint8Array | null }): Generator<ReadItem, void> {
    const file = whole.body ?? new Uint8Array();
    let at = skipFiller(file, 0);
    while (at < file.length) {
      const read = readInterchange(file, at);
      const own: RawDelivery = { ...whole, body: file.subarray(at, read.end) };
      yield* toItems(own, read, unit, test, why);
      at = skipFiller(file, read.end);
    }
  }
}

interface Read {
  readonly end: number;
  readonly problem?: string | undefined;
  /** ISA05, ISA06, ISA07, ISA08. */
  readonly parties: readonly string[];
  readonly reference?: string | undefined;
  readonly test: boolean;
  readonly groups: readonly Group[];
  readonly prepared: string;
  /** These two are missing for an interchange without its IEA. */
  readonly wrapped?: boolean;
  readonly syntax?: EdiSyntax;
}

function readInterchange(file: Uint8Array, start: number): Read {
  const none = { parties: [], test: false, groups: [], prepared: "" };
  const fixed = startsWith(file, start, "ISA") ? fixedSegment(file, start, isaLength) : undefined;
  if (fixed === undefined) {
    return { ...none, end: file.length, problem: wrongBeginning(file, start, "a whole ISA") };
  }
  // ISA has a fixed length, with the separators at fixed places.
  const syntax: EdiSyntax = {
    component: -1,
    element: fixed.bytes[3]!,
    release: -1,
    terminator: fixed.bytes[105]!,
  };
  const isa = segmentElements(fixed.bytes, 0, isaLength - 1, syntax, latin1).map(([text = ""]) => text);
  if (isa.length !== 17)
    return { ...none, end: file.length, problem: "its ISA does not have sixteen elements" };
  // Values are padded to a fixed length.
  const parties = [isa[6]!, isa[5]!, isa[8]!, isa[7]!].map((text) => text.trimEnd());
  const header = {
    parties,
    reference: isa[13]!.trimEnd(),
    test: isa[15] === "T",
    prepared: `${isa[9]}:${isa[10]}`,
  };
  const groups: Group[] = [];
  let open: Omit<Group, "end"> | undefined;
  let problem = parties[0] && parties[2] ? undefined : "its ISA names no sender or no receiver";
  let at = skipWhiteSpace(file, fixed.end);
  while (at < file.length && !startsWith(file, at, "ISA")) {
    const end = segmentEnd(file, at, syntax);
    if (end === -1)
      return { ...header, groups, end: file.length, problem: "it is cut short inside a segment" };
    const tag = latin1(file.subarray(at, Math.min(end, at + 7)))!
      .replace(/[\r\n]/g, "")
      .slice(0, 3)
      .replace(/[^A-Z0-9]/g, "");
    if (tag === "GS" || tag === "GE" || tag === "IEA") {
      const elements = segmentElements(file, at, end, syntax, latin1).map(([text = ""]) => text);
      if (tag === "GS") {
        if (open !== undefined) problem ??= "a group begins inside another";
        open = { start: at, type: elements[1] ?? "", reference: elements[6] ?? "" };
      } else if (tag === "GE") {
        if (open === undefined || elements[2] !== open.reference) problem ??= "a GE does not fit its GS";
        else groups.push({ ...open, end: end + 1 });
        open = undefined;
      } else {
        if (open !== undefined) problem ??= "a group has no GE";
        if (elements[2]?.trimEnd() !== header.reference)
          problem ??= "its IEA has another control number than its ISA";
        const count = elements[1] ?? "";
        if (!/^\d{1,9}$/.test(count) || Number(count) !== groups.length) {
          problem ??= `its IEA does not count the ${groups.length} groups there are`;
        }
        return {
          ...header,
          groups,
          end: end + 1,
          problem,
          syntax,
          wrapped: isWrapped(file, file.subarray(start, end + 1)),
        };
      }
    }
    at = skipWhiteSpace(file, end + 1);
  }
  return { ...header, groups, end: at, problem: "it has no IEA" };
}

function* toItems(
  own: RawDelivery,
  read: Read,
  unit: "interchange" | "group",
  test: "ignore" | "accept",
  why: Why,
): Generator<ReadItem, void> {
  const parties = joinName(read.parties);
  const producer = read.test ? joinName([...read.parties, "test"]) : parties;
  if (read.problem !== undefined) {
    const text = `The interchange cannot be read: ${read.problem}.`;
    yield* malformed(own, text, { producer: producer || undefined, id: read.reference });
    return;
  }
  if (read.test && test === "ignore")
    return void (yield* ignored("an interchange with the usage indicator T"));
  if (!read.reference) return void (yield* refused(own, noId("ISA13", read.reference), { producer }));
  const headers = { "x12-prepared": read.prepared };
  const bytes = own.body as Uint8Array;
  const message = (body: Uint8Array, id: string, type: string | undefined): readonly ReadItem[] => {
    const payload = read.wrapped ? inOneLine(body) : body;
    const items = readAs({ ...own, body }, why, { producer, id, payload, key: parties, type, headers });
    return noted(items, layoutNotes(body, payload, read.syntax!));
  };
  if (unit === "interchange") {
    const type = read.groups[0]?.type;
    yield* message(bytes, read.reference, type);
    return;
  }
  if (read.groups.length === 0) yield* ignored("an interchange without groups");
  const first = read.end - bytes.length;
  for (const { start, end, type, reference } of read.groups) {
    const payload = bytes.subarray(start - first, end - first);
    const group = { ...own, body: payload };
    const id = joinName([read.reference, reference]);
    if (reference === "") yield* refused(group, noId("GS06", reference), { producer });
    else yield* message(payload, id, type);
  }
}
