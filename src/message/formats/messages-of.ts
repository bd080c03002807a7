import { noteCopy } from "../copies.ts";
import { identityDigest } from "../identity.ts";
import { isRejected, type Message, type Received } from "../message.ts";
import { showValue } from "../../util/show-value.ts";
import { rejectDelivery, type RawDelivery } from "./format.ts";
import { noteDelivery, noteUnread } from "./kept-delivery.ts";
import { isUndecoded } from "./undecoded.ts";

// A person can repair this many entries one by one. If there are more, one entry in quarantine contains the whole delivery.
const maxOwnEntries = 10;

/** What the inbox gets of all that a format has found in a delivery. */
export function messagesOf(delivery: RawDelivery, found: readonly Received[]): readonly Received[] {
  const all = found.length > maxOwnEntries && !found.some(isUndecoded) ? joinRefused(delivery, found) : found;
  for (const [at, one] of all.entries())
    if (isRejected(one)) noteDelivery(one, delivery, all === found ? { at, of: all.length } : undefined);
  // A decision about one part says nothing about the parts that were read.
  if (all.every(isRejected)) for (const one of all) noteUnread(one, delivery);
  return all;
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
