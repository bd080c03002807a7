import { changeMessage } from "../create-message.ts";
import { isRejected } from "../message.ts";
import type { Format, RawDelivery, ReadItem } from "./format.ts";
import { headerTexts } from "./header-value.ts";
import { noted } from "./notes.ts";
import { mapFormat, mapReceived } from "./undecoded.ts";

/** Each message of a batch gets a copy of the headers. This limits all copies together. */
const maxCopiedCharacters = 16 * 1024 * 1024;

const tooMany =
  "A delivery has so many messages and headers that its messages do not get the broker's headers. Publish smaller batches.";

/**
 * Adds the broker's headers to messages whose own headers come from the body, which win. The content type is left out, because it
 * describes the envelope. The headers of an HTTP request are not added: they may hold secrets, and the handler has the request.
 */
export function withBrokerHeaders(delivery: RawDelivery, items: readonly ReadItem[]): readonly ReadItem[] {
  if (delivery.isRequest === true) return items;
  const entries = Object.entries(headerTexts(delivery.headers)).filter(
    ([name]) => name.toLowerCase() !== "content-type",
  );
  if (entries.length === 0) return items;
  const added = Object.fromEntries(entries);
  if (JSON.stringify(added).length * (items.length - 1) > maxCopiedCharacters)
    return noted(items, { warning: tooMany });
  return mapReceived(items, (received) => {
    const headers = { ...added, ...received.headers };
    return isRejected(received) ? { ...received, headers } : changeMessage(received, { headers });
  });
}

/** Applies `withBrokerHeaders` to all that a format reads. */
export const keepingBrokerHeaders = (format: Format): Format =>
  mapFormat(format, (items, delivery) => withBrokerHeaders(delivery, items));
