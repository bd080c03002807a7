import { collectItems, type Format, type RawDelivery, type ReadItem, readAsync } from "./format.ts";
import { messagesOf } from "./messages-of.ts";
import { afterDecoding, isUndecoded } from "./undecoded.ts";
import { withOrigin } from "../create-message.ts";
import { maxMessagesPerDelivery } from "../limits.ts";
import type { Received } from "../message.ts";

/** Reads the messages of a delivery, in order, and counts the parts that are not messages. */
export interface ItemReader {
  read(delivery: RawDelivery): readonly Received[];
  /** Does the same, and unpacks compressed parts without blocking the process. */
  readAsync(delivery: RawDelivery): Promise<readonly Received[]>;
  /** Counts the parts that are not messages, by reason. */
  ignored(): Readonly<Record<string, number>>;
}

// A custom format may return any number of reasons.
const maxReasons = 100;
const maxReasonCharacters = 200;

/** Makes a reader for a format. It rejects a whole delivery if that has more than `maxMessages`. */
export function createItemReader(format: Format, maxMessages = maxMessagesPerDelivery): ItemReader {
  const counts = new Map<string, number>();
  const count = (reason: string): void => {
    const short = reason.slice(0, maxReasonCharacters);
    const name = counts.has(short) || counts.size < maxReasons ? short : "other reasons";
    counts.set(name, (counts.get(name) ?? 0) + 1);
  };
  const messagesIn = (delivery: RawDelivery, items: readonly ReadItem[]): readonly Received[] => {
    // A custom format may ignore the limit.
    const all = collectItems(delivery, items, maxMessages).flatMap((item) => {
      if (item.kind === "ignored") {
        count(item.reason);
        return [];
      }
      const received = withOrigin(item.received, delivery.origin);
      if (!isUndecoded(received)) return [received];
      return [
        afterDecoding(received, (decoded) =>
          messagesIn(delivery, decoded).map((one) => ({ ...item, received: one })),
        ),
      ];
    });
    return messagesOf(delivery, all);
  };
  return {
    read: (delivery) => messagesIn(delivery, format.read(delivery, maxMessages)),
    readAsync: async (delivery) => messagesIn(delivery, await readAsync(format, delivery, maxMessages)),
    ignored: () => Object.fromEntries(counts),
  };
}
