import type { MessageCandidate } from "../check-message.ts";
import { readTime, timeRule } from "../read-time.ts";
import { readAs, type RawDelivery, type ReadItem, type Why } from "./format.ts";
import { noted } from "./notes.ts";

/** The warning for messages whose time is not where it should be, or cannot be read. */
export const noTimeWarning = (place: string): string =>
  `A message has no usable time at ${place}. It must be ${timeRule}. ` +
  "Without one, a copy that comes after its id was deleted may be applied again.";

/** `readAs` with the time as the sender wrote it. If that cannot be read, the message is handled with a warning. */
export function readTimed(
  delivery: RawDelivery,
  why: Why,
  candidate: MessageCandidate & { readonly time?: string | undefined },
): readonly ReadItem[] {
  if (candidate.time === undefined) return readAs(delivery, why, candidate);
  const time = readTime(candidate.time);
  const items = readAs(delivery, why, { ...candidate, time });
  return time === undefined ? noted(items, { warning: noTimeWarning(why.time) }) : items;
}
