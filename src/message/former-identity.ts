import { addNotes, notesOf } from "./create-message.ts";
import { isRejected, type Identity, type Message, type Received } from "./message.ts";

/** Notes the identity that an earlier release gave this delivery. If the ledger has that one, the message is not new. */
export function withFormerIdentity(
  received: Received,
  former: Partial<Pick<Identity, "producer" | "id">>,
): Received {
  if (isRejected(received)) return received;
  const { producer = received.producer, id = received.id } = former;
  if (producer !== received.producer || id !== received.id)
    addNotes(received, { former: { tenant: received.tenant, producer, id } });
  return received;
}

/** Returns the identity that an earlier release gave this message, if it was another one. */
export const formerIdentityOf = (message: Identity): Identity | undefined =>
  notesOf(message as Message)?.former;
