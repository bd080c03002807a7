import type { Message } from "./message.ts";

/** The producer of each tick. */
export const tickProducer = "schedule";

/** The `type` of each tick. */
export const tickType = "tick";

/** Returns the name of the route whose schedule has made a message, or `undefined` if the message is not a tick. */
export const scheduleOf = ({ producer, type, id }: Message): string | undefined =>
  producer === tickProducer && type === tickType ? /^(.+)\/[^/]+$/.exec(id)?.[1] : undefined;
