import { collectItems, ignored, malformed, partsOf, readAs, refused } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { readInterchanges, type EdiParty, type Header, type Interchange } from "./edifact-interchange.ts";
import { noId } from "./no-id.ts";
import { joinName } from "./join-name.ts";
import { inOneLine, isWrapped, layoutNotes } from "./edi-lines.ts";
import { noted } from "./notes.ts";
import { withFormerIdentity } from "../former-identity.ts";
import { anyOf, anything, checkOptions } from "../../util/options/option-rules.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";
import { unlessThrown } from "../../errors.ts";

/** How long a partner's control references are unique: forever, or within the year, month or day of the UNB. */
export type ReferencePeriod = "ever" | "year" | "month" | "day";

export interface EdifactOptions extends PartOptions {
  /**
   * How long references are unique, for all partners or by partner. Default `ever`. The period is part of the identity. Set it
   * before you go live, because old interchanges are new again when it changes.
   */
  readonly period?:
    | ReferencePeriod
    | ((parties: { readonly sender: EdiParty; readonly recipient: EdiParty }) => ReferencePeriod)
    | undefined;
  /**
   * `ignore` skips interchanges with the test indicator. `accept` handles them, with other identities than
   * those of production.
   */
  readonly test?: "ignore" | "accept" | undefined;
}

const periods = ["ever", "year", "month", "day"] as const;

const why: Why = {
  identity:
    "the interchange control reference as a text, in the name of sender and recipient with their qualifiers",
  payload: "the interchange from its UNA or UNB to its UNZ, undecoded",
  key: "sender and recipient",
  time: "none: the UNB's time has no time zone",
};

/**
 * EDIFACT files. Each interchange is a message. It is `malformed` if its UNZ does not match its UNB. The payload is not
 * decoded: pass the header `edifact-charset` to `edifactDecoder` for that.
 *
 * The producer names the sender and the recipient. So does the key, so that a change to an order never overtakes the
 * order.
 *
 * @remarks
 * If all your partners send under the name of one clearing house, all their messages have one key, and run one after
 * another. If a partner breaks an interchange into lines of a fixed width, the inbox joins the lines. Interchanges that
 * differ only in line ends are duplicates.
 */
export function edifact(options: EdifactOptions = {}): Format {
  checkOptions("edifact: ", options, {
    ...partRules,
    period: typeof options?.period === "function" ? anything : anyOf(...periods),
    test: anyOf("ignore", "accept"),
  });
  const format: Format = {
    name: "edifact",
    identifiedBy: {
      id: `(the EDIFACT reference, period ${typeof options.period === "function" ? "by a function" : (options.period ?? "ever")})`,
      producer: "(the EDIFACT parties)",
    },
    findsKey: true,
    settings: JSON.stringify([options.period ?? "ever", options.test ?? "ignore"]),
    read(delivery, maxMessages) {
      const whole = partsOf(delivery);
      const all = readInterchanges(whole.body ?? new Uint8Array()).flatMap((one) =>
        readOne(whole, one, options),
      );
      const items = collectItems(delivery, all, maxMessages);
      return items.length === 0 ? ignored("a file without interchanges") : items;
    },
  };
  return withParts(options, format, { makesOwnHeaders: true });
}

function readOne(
  delivery: RawDelivery,
  interchange: Interchange,
  options: EdifactOptions,
): readonly ReadItem[] {
  const { sender, recipient, reference, test, bytes } = interchange;
  const own: RawDelivery = { ...delivery, body: bytes };
  const parties = [sender.id, sender.qualifier, recipient.id, recipient.qualifier];
  const period = periodOf(interchange, options);
  const producer = producerOf(interchange, period);
  if (interchange.problem !== undefined || period === undefined) {
    const problem = interchange.problem ?? "the period of its reference is unknown";
    return malformed(own, `The interchange cannot be read: ${problem}.`, { producer, id: reference });
  }
  if (test && options.test !== "accept") return ignored("an interchange with the test indicator");
  if (!reference) return refused(own, noId("the control reference of the UNB", reference), { producer });
  const payload = isWrapped(delivery.body as Uint8Array, bytes) ? inOneLine(bytes) : bytes;
  const items = readAs(own, why, {
    producer,
    id: reference,
    payload,
    key: joinName(parties),
    type: interchange.messageType,
    headers: {
      "edifact-charset": interchange.charset,
      "edifact-prepared": `${interchange.date}:${interchange.time}`,
    },
  });
  const { former } = interchange;
  if (former !== undefined && items[0]?.kind === "message")
    withFormerIdentity(items[0].received, {
      producer: producerOf(former, periodOf(former, options)),
      id: former.reference ?? reference,
    });
  return noted(items, layoutNotes(bytes, payload, interchange.syntax));
}

const producerOf = ({ sender, recipient, test }: Header, period = ""): string =>
  joinTrimmed([sender.id, sender.qualifier, recipient.id, recipient.qualifier, test ? "test" : "", period]);

/** Joins parts without the empty ones at the end. */
const joinTrimmed = (parts: readonly string[]): string =>
  joinName(parts.slice(0, parts.findLastIndex((part) => part !== "") + 1));

/** The period for the identity, `""` for `ever`. `undefined` if the date cannot be read, or the user's function names none. */
function periodOf(
  { sender, recipient, date }: Header,
  { period = "ever" }: EdifactOptions,
): string | undefined {
  const rule = typeof period === "function" ? unlessThrown(() => period({ sender, recipient })) : period;
  if (rule === undefined || !periods.includes(rule)) return undefined;
  if (rule === "ever") return "";
  const day = /^\d{6}$/.test(date) ? `20${date}` : /^\d{8}$/.test(date) ? date : undefined;
  return day?.slice(0, { year: 4, month: 6, day: 8 }[rule]);
}
