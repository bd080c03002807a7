// The name that all copies of a message have in common, if their ids may differ. See `takeFirstIds`.
import { addNotes, notesOf } from "./create-message.ts";
import type { Format, ReadItem } from "./formats/format.ts";
import { secondIdOf } from "./id-scope.ts";
import { isRejected, type Identity, type Message } from "./message.ts";

/** Returns the identity under which the id of a message's first copy is noted. `undefined` if all its copies have one id. */
export function copyIdentityOf(message: Message): Identity | undefined {
  const id = notesOf(message)?.copyName;
  return id === undefined ? undefined : { tenant: message.tenant, producer: message.producer, id };
}

/** Makes a sender's format name copies within one route. Two routes may serve two apps, and each must get the event. */
export function copiesWithin(route: string, format: Format): Format {
  function within(item: ReadItem): ReadItem {
    if (item.kind !== "message" || isRejected(item.received)) return item;
    const name = notesOf(item.received)?.copyName;
    if (name !== undefined) addNotes(item.received, { copyName: `${name}:${route}` });
    return item;
  }
  // Only the built-in senders name copies, and their formats are plain objects without `readAsync`.
  if (Object.getPrototypeOf(format) !== Object.prototype) return format;
  return { ...format, read: (delivery, most) => format.read(delivery, most).map(within) };
}

/** Returns what a message has in common with its copies, and not with other events that have its id. */
export const eventOf = (message: Message): Identity =>
  copyIdentityOf(message) ?? {
    tenant: message.tenant,
    producer: message.producer,
    id: secondIdOf(message) ?? message.id,
  };
