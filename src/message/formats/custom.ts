import { isUint8Array } from "node:util/types";
import { ignore } from "../../errors.ts";
import { isThenable } from "../../util/is-thenable.ts";
import type { MessageCandidate } from "../check-message.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import { isRejected } from "../message.ts";
import { timeRule } from "../read-time.ts";
import { property } from "../property.ts";
import { guardDecoder, unreadable } from "./call-decoder.ts";
import { customParts, inexactPart } from "./custom-parts.ts";
import {
  fault,
  ignored,
  partsOf,
  readAs,
  refused,
  tooManyMessages,
  type Format,
  type RawDelivery,
  type ReadItem,
} from "./format.ts";
import { headerTexts, keyText } from "./header-value.ts";
import { headerNames, noId } from "./no-id.ts";
import { noted } from "./notes.ts";
import { withTime } from "./timed.ts";
import { undecoded } from "./undecoded.ts";

/** What your function returns: the parts of a message, or `{ ignore: reason }`. */
export type Extracted = MessageCandidate | { readonly ignore: string };

type OneOrMany = Extracted | readonly Extracted[];

/**
 * Reads deliveries with your own function. It returns one message, or a list with any number, each with its own payload.
 * If it leaves out the payload or the key, the delivery's are used. If it throws, the delivery is rejected as `malformed`.
 * It may be async, and then waits for a registry as `decoded` does.
 *
 * @remarks
 * An id or a key may be text or a whole number. `JSON.parse` rounds numbers from 2^53 on, so an event with such a number
 * goes to quarantine. If one event of a list has no id, only that event goes to quarantine. A delivery with no events is
 * just acknowledged, and one with over 10,000 goes to quarantine as a whole.
 *
 * Use the broker's key as the id, as in `({ key }) => ({ producer: "shop", id: String(key) })`, only if each event has its
 * own key.
 */
export function custom(
  extract: (delivery: RawDelivery) => OneOrMany | PromiseLike<OneOrMany>,
  name = "custom",
): Format {
  // Only its first result shows that a function is async. Later calls wait their turn.
  let isAsync = false;
  const begun = new WeakMap<RawDelivery, Promise<OneOrMany>>();
  const readLater = guardDecoder(async (delivery) => {
    const extracting = begun.get(delivery) ?? extract(delivery);
    begun.delete(delivery);
    return itemsOf(delivery, await extracting);
  });
  return {
    name,
    read(delivery, maxMessages) {
      if (!isAsync) {
        try {
          const extracted = extract(delivery);
          if (!isThenable(extracted)) return itemsOf(delivery, extracted, maxMessages);
          const extracting = Promise.resolve(extracted);
          extracting.catch(ignore);
          begun.set(delivery, extracting);
          isAsync = true;
        } catch (error) {
          return unreadable(delivery, error);
        }
      }
      return undecoded(delivery, () => readLater(delivery));
    },
  };
}

const isList = (extracted: OneOrMany): extracted is readonly Extracted[] => Array.isArray(extracted);

function itemsOf(
  delivery: RawDelivery,
  extracted: OneOrMany,
  maxMessages = maxMessagesPerDelivery,
): readonly ReadItem[] {
  if (!isList(extracted)) return itemOf(delivery, extracted);
  if (extracted.length === 0) return ignored("a delivery without messages");
  if (extracted.length > maxMessages) return tooManyMessages(delivery, maxMessages);
  const whole = { ...partsOf(delivery), headers: headerTexts(delivery.headers) };
  return Array.from(extracted).flatMap((one) => {
    const payload = property(one, "payload");
    // A message that is rejected keeps only its own payload, so that it can be repaired alone.
    if (typeof payload === "string" || isUint8Array(payload)) return itemOf({ ...whole, body: payload }, one);
    const items = itemOf(whole, one);
    return payload === undefined && extracted.length > 1 ? noted(items, { warning: sharedPayload }) : items;
  });
}

const sharedPayload =
  "A message of a list has no payload, so it gets the whole delivery. If it comes again in another list, it is a conflict. Return a payload for each message.";

function itemOf(delivery: RawDelivery, extracted: Extracted): readonly ReadItem[] {
  if (typeof extracted !== "object" || extracted === null) {
    const text = "The function that reads the delivery returned nothing.";
    return refused(delivery, fault("no-identity", text));
  }
  if ("ignore" in extracted) return ignored(String(extracted.ignore));
  const parts = customParts({ payload: delivery.body, key: keyText(delivery.key), ...extracted });
  const { id } = extracted;
  if (id === undefined || id === null || id === "") {
    const names = headerNames(delivery.headers);
    const text = noId("the id that the function returned", id, names.length > 0 ? names : undefined);
    return refused(delivery, text, parts);
  }
  const inexact = inexactPart(parts);
  if (inexact !== undefined) return refused(delivery, inexact, parts);
  const own = "the given function";
  const why = { identity: own, payload: own, key: own, time: own };
  const { time } = parts;
  if (typeof time !== "string" && typeof time !== "number") return readAs(delivery, why, parts);
  return readAs(delivery, why, { ...parts, time: undefined }).flatMap((item) => {
    if (item.kind === "ignored" || isRejected(item.received)) return [item];
    const received = withTime(item.received, String(time), own);
    if (received !== undefined) return [{ ...item, received }];
    return refused(delivery, fault("malformed", `The time must be a Date, or ${timeRule}.`), parts);
  });
}
