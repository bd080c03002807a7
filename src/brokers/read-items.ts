import {
  collectItems,
  rejectDelivery,
  type Format,
  type RawDelivery,
  type ReadItem,
} from "../message/formats/format.ts";
import { afterDecoding, isUndecoded } from "../message/formats/undecoded.ts";
import { withOrigin } from "../message/create-message.ts";
import { noteCopy } from "../message/copies.ts";
import { identityDigest } from "../message/identity.ts";
import { maxMessagesPerDelivery } from "../message/limits.ts";
import { isRejected, type Message, type Received } from "../message/message.ts";
import { showValue } from "../message/show-value.ts";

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

// A person can repair this many entries one by one. If there are more, one entry in quarantine contains the whole delivery.
const maxOwnEntries = 10;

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
    return all.length > maxOwnEntries && !all.some(isUndecoded) ? joinRefused(delivery, all) : all;
  };
  return {
    read: (delivery) => messagesIn(delivery, format.read(delivery, maxMessages)),
    readAsync: async (delivery) =>
      messagesIn(
        delivery,
        await (format.readAsync?.(delivery, maxMessages) ?? format.read(delivery, maxMessages)),
      ),
    ignored: () => Object.fromEntries(counts),
  };
}

/** Replaces many unreadable messages with a single rejection of the whole delivery. */
function joinRefused(delivery: RawDelivery, all: readonly Received[]): readonly Received[] {
  noteCopies(delivery, all);
  const unreadable = all.filter(isRejected);
  if (unreadable[0] === undefined || unreadable.length <= maxOwnEntries) return all;
  const { code, text } = unreadable[0].rejected;
  const counted = `${unreadable.length} of the ${all.length} messages in this delivery cannot be read. The first: ${text}`;
  return [
    ...all.filter((received) => !isRejected(received)),
    rejectDelivery(delivery, { code, text: counted }),
  ];
}

/**
 * If many messages repeat ids, prepares a single entry for quarantine. Only the inbox can tell whether their payloads are in
 * conflict.
 */
function noteCopies(delivery: RawDelivery, all: readonly Received[]): void {
  const seen = new Set<string>();
  const copies = all.filter((received): received is Message => {
    if (isRejected(received)) return false;
    const digest = identityDigest("", received);
    if (seen.has(digest)) return true;
    seen.add(digest);
    return false;
  });
  if (copies[0] === undefined || copies.length <= maxOwnEntries) return;
  const text =
    `${copies.length} of the ${all.length} messages in this delivery repeat an id, such as ${showValue(copies[0].id)}. ` +
    "Those with another payload than the first were not handled.";
  const whole = rejectDelivery(delivery, { code: "payload-conflict", text });
  for (const copy of copies) noteCopy(copy, whole);
}
