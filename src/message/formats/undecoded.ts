import { withOrigin } from "../create-message.ts";
import type { Received, RejectedMessage } from "../message.ts";
import { malformed, type Format, type RawDelivery, type ReadItem } from "./format.ts";

/**
 * Stands in for the messages of a delivery until an async decoder has read it, so that sources need not wait. Code that does not
 * decode it sees a rejected message, and keeps its bytes in quarantine.
 */
export interface Undecoded extends RejectedMessage {
  /** Rejects only with `decoder-unavailable`, and may then be called again. */
  decode(): Promise<readonly ReadItem[]>;
}

/** Whether this still has to be decoded. */
export const isUndecoded = (received: Received): received is Undecoded => "decode" in received;

const notDecoded =
  "The format is async. Use it with a route's source, its webhook or sqsLambda, which wait for it.";

/** Returns the only item of a delivery that `decode` reads later. */
export const undecoded = (delivery: RawDelivery, decode: Undecoded["decode"]): readonly ReadItem[] =>
  mapReceived(malformed(delivery, notDecoded), (received) => ({ ...received, decode }));

/** Changes the messages among items. */
export const mapReceived = (items: readonly ReadItem[], change: (one: Received) => Received): ReadItem[] =>
  items.map((item) => (item.kind === "message" ? { ...item, received: change(item.received) } : item));

/** Returns a format whose items pass through `change`, whichever way they are read. */
export const mapFormat = (
  format: Format,
  change: (items: readonly ReadItem[], delivery: RawDelivery) => readonly ReadItem[],
): Format => ({
  ...format,
  name: format.name,
  read: (delivery, most) => change(format.read(delivery, most), delivery),
  ...(format.readAsync && {
    readAsync: async (delivery, most) => change(await format.readAsync!(delivery, most), delivery),
  }),
});

/** Returns a stand-in whose items pass through `next` once they are decoded. */
export const afterDecoding = (
  standIn: Undecoded,
  next: (items: readonly ReadItem[]) => readonly ReadItem[],
): Undecoded => ({ ...standIn, decode: async () => next(await decodeItems(await standIn.decode())) });

/** Applies `afterDecoding` to the stand-ins among items. */
export const onceDecoded = (
  items: readonly ReadItem[],
  next: (items: readonly ReadItem[]) => readonly ReadItem[],
): readonly ReadItem[] =>
  items.map((item) =>
    item.kind === "message" && isUndecoded(item.received)
      ? { ...item, received: afterDecoding(item.received, next) }
      : item,
  );

/** Replaces stand-ins with their items, in order. Rejects with `decoder-unavailable`. */
export async function decodeItems(items: readonly ReadItem[]): Promise<readonly ReadItem[]> {
  const decoded: ReadItem[] = [];
  for (const item of items) {
    if (item.kind !== "message" || !isUndecoded(item.received)) decoded.push(item);
    else decoded.push(...(await decodeItems(await item.received.decode())));
  }
  return decoded;
}

/** Replaces stand-ins with their messages, in order. Rejects with `decoder-unavailable`. */
export async function decodeAll(all: readonly Received[]): Promise<readonly Received[]> {
  const decoded: Received[] = [];
  for (const received of all) {
    if (!isUndecoded(received)) {
      decoded.push(received);
      continue;
    }
    for (const item of await decodeItems(await received.decode()))
      if (item.kind === "message") decoded.push(withOrigin(item.received, received.origin));
  }
  return decoded;
}

/** Reads deliveries now, and returns a format that answers for them without waiting. Rejects with `decoder-unavailable`. */
export async function decodedAhead(format: Format, deliveries: readonly RawDelivery[]): Promise<Format> {
  const items = new Map<RawDelivery, readonly ReadItem[]>();
  for (const delivery of deliveries) items.set(delivery, await decodeItems(format.read(delivery)));
  return { ...format, read: (delivery) => items.get(delivery) ?? format.read(delivery) };
}
