import type { Fault, MessageCandidate } from "../check-message.ts";
import { custom } from "../formats/custom.ts";
import { refused, type Format, type RawDelivery, type ReadItem } from "../formats/format.ts";
import { noted } from "../formats/notes.ts";
import { withScope, type IdScope } from "../id-scope.ts";
import type { PayloadNotes } from "../same-payload.ts";

/** One event of a vendor's request. */
export interface VendorEvent extends MessageCandidate {
  /** Set if other events may have the same id. */
  readonly scope?: IdScope | undefined;
  readonly notes?: PayloadNotes | undefined;
  /** Why the sender does not read this event. It goes to quarantine, and the other events of its request go on. */
  readonly unread?: Fault | undefined;
}

type EventsOf = (delivery: RawDelivery) => VendorEvent | VendorEvent[];

/** Makes the format of a built-in sender. If `eventsOf` throws, the whole request goes to quarantine. */
export function eventsFormat(name: string, producer: string, eventsOf: EventsOf): Format {
  return {
    identifiedBy: { id: `(the ${name} event and its scope)`, producer },
    name,
    findsKey: true,
    read(delivery, maxMessages) {
      let events: readonly VendorEvent[] = [];
      const items = custom(() => {
        const found = eventsOf(delivery);
        events = [found].flat().map((event) => ({ ...event, producer }));
        return Array.isArray(found) ? events : events[0]!;
      }).read(delivery, maxMessages);
      // Otherwise the request was rejected as a whole.
      if (items.length !== events.length) return items;
      return items.flatMap((item, at) => completed(item, events[at]!, delivery));
    },
  };
}

function completed(item: ReadItem, event: VendorEvent, delivery: RawDelivery): readonly ReadItem[] {
  const { scope, notes, unread } = event;
  if (item.kind === "ignored") return [item];
  if (unread !== undefined) return refused({ ...delivery, body: item.received.bytes }, unread, event);
  if (scope !== undefined) withScope(item.received, scope);
  return notes === undefined ? [item] : noted([item], notes);
}

/** Returns a text with one character for each byte. A list can be split in that form even if one of its events is not UTF-8. */
export const bytesAsText = (body: Uint8Array): string =>
  Buffer.from(body)
    .toString("latin1")
    .replace(/^\xef\xbb\xbf/, "");

/** An event with bytes that are not UTF-8. */
export const notUtf8 = (payload: Uint8Array): VendorEvent => ({
  payload,
  unread: {
    code: "malformed",
    text: "This event is not UTF-8. The other events of its request are not affected.",
  },
});
