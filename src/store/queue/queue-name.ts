import { invalidOption } from "../../errors.ts";

/** The name of the queue of a destination's effects. That of a consumer's messages is the consumer's name. */
export const destinationQueue = (destination: string): string => `>${destination}`;

/** The relay's own name among workers. */
export const relayQueue = destinationQueue("");

/** Whose messages or effects: those of a consumer, or those for a destination. Give at most one. */
export interface QueueFilter {
  /** The consumer, for messages. */
  readonly consumer?: string | undefined;
  /** The destination, for effects. */
  readonly destination?: string | undefined;
}

/** The columns of a `QueueFilter`, from a column with the name of a queue. */
export const queueColumns = (queue: string): string =>
  `case when not starts_with(${queue}, '>') then ${queue} end as consumer,
       case when starts_with(${queue}, '>') then substr(${queue}, 2) end as destination`;

/** The queue that a filter names, or that a row belongs to; `undefined`: any. Throws `invalid-option` for two. */
export function queueOf({ consumer, destination }: QueueFilter): string | undefined {
  if (destination === undefined) return consumer;
  if (consumer === undefined) return destinationQueue(destination);
  throw invalidOption("Give either a consumer or a destination.");
}
