import type { MessageCandidate } from "../check-message.ts";
import { addNotes, changeMessage } from "../create-message.ts";
import { isRejected, type Message, type Received } from "../message.ts";
import { readTime, timeRule } from "../read-time.ts";
import { withoutZone } from "../sent-at.ts";
import { readAs, type RawDelivery, type ReadItem, type Why } from "./format.ts";
import { mapReceived } from "./undecoded.ts";

/** The warning for messages whose time is not where it should be, or cannot be read. */
export const noTimeWarning = (place: string): string =>
  `A message has no usable time at ${place}. It must be ${timeRule}. ` +
  "Without one, a copy that comes after its id was deleted may be applied again.";

const noZoneWarning = (place: string): string =>
  `A message has a time without a zone at ${place}. It is read as UTC. It may be up to 14 hours older, so ` +
  "it counts as late 14 hours sooner. Keep ids that much longer, or let the producer add the zone.";

/** Gives a message the time that its sender wrote. One without a zone is read as UTC. `undefined` if it cannot be read. */
export function withTime(message: Message, written: string, place: string): Received | undefined {
  const exact = readTime(written);
  if (exact !== undefined) return changeMessage(message, { time: exact });
  const time = readTime(`${written.trim().replace(/^\d{4}-\d\d-\d\d$/, "$&T00:00")}Z`);
  if (time === undefined) return undefined;
  addNotes(message, { warning: noZoneWarning(place) });
  return changeMessage(message, { time, headers: { ...message.headers, ...withoutZone } });
}

/** `readAs` with the time as the sender wrote it. If that cannot be read, the message is handled with a warning. */
export function readTimed(
  delivery: RawDelivery,
  why: Why,
  { time, ...candidate }: MessageCandidate & { readonly time?: string | undefined },
): readonly ReadItem[] {
  const items = readAs(delivery, why, candidate);
  if (time === undefined) return items;
  return mapReceived(items, (received) => {
    const timed = isRejected(received) ? received : withTime(received, time, why.time);
    if (timed === undefined) addNotes(received, { warning: noTimeWarning(why.time) });
    return timed ?? received;
  });
}
