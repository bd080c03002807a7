import type { Parts } from "../consumer/route-message.ts";
import { createMessage } from "../message/create-message.ts";
import type { Message, MessageInput } from "../message/message.ts";

/** A message to try the handler with. */
export interface SampleMessage extends Partial<Omit<MessageInput, "payload">> {
  /** An object is sent as JSON. */
  readonly payload: unknown;
}

/** Returns the parts that a route finds in a message. */
export type PartsIn = (message: Message) => Parts;

/** Makes the messages of a certification. A part that a sample leaves out comes from the route's format. Throws for an invalid sample. */
export function samplesFrom(given: readonly SampleMessage[], partsIn: PartsIn): readonly MessageInput[] {
  const ids = new Set(given.map(({ id }) => id));
  return given.map((sample, at) => {
    const isBody =
      sample.payload === null || typeof sample.payload === "string" || sample.payload instanceof Uint8Array;
    const payload = isBody ? sample.payload : JSON.stringify(sample.payload);
    const plain = { producer: "certification", id: `message-${at + 1}`, ...sample, payload };
    const message = createMessage(plain);
    const found = partsIn(message);
    // Two samples are two messages, even if they were copied from one payload.
    const id = sample.id ?? (ids.has(found.id) ? undefined : found.id) ?? plain.id;
    ids.add(id);
    const { tenant = found.tenant, key = found.key, type = found.type, time = found.time } = sample;
    const producer = sample.producer ?? found.producer ?? plain.producer;
    return { ...plain, id, producer, tenant, key, type, time };
  });
}
