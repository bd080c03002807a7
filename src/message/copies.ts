import type { Message, RejectedMessage } from "./message.ts";

// Not a field of the message, because only conflicts need it.
const deliveries = new WeakMap<Message, RejectedMessage>();

/** Marks a message as one of many copies in a delivery. If copies conflict, `whole` is stored once for all of them. */
export const noteCopy = (message: Message, whole: RejectedMessage): void =>
  void deliveries.set(message, whole);

/** The delivery to store instead of this message if it is a conflict, or `undefined` to store the message itself. */
export const wholeDeliveryOf = (message: Message): RejectedMessage | undefined => deliveries.get(message);

/** Returns `changed`, which was made from `original`, with the mark of `noteCopy` if `original` has it. */
export function withCopyMark(changed: Message, original: Message): Message {
  const whole = changed === original ? undefined : deliveries.get(original);
  if (whole !== undefined) noteCopy(changed, whole);
  return changed;
}
