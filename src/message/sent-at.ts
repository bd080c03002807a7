import type { Message } from "./message.ts";

/** The header of a message whose time had no zone. As a header, it stays with a message that is stored or exported. */
export const withoutZone = { "inbox-time-rule": "no-zone" } as const;

/** Clocks in the zone UTC+14 are the furthest ahead. */
const mostAheadMs = 14 * 3_600_000;

/** The earliest moment that the time of a message can mean. */
export const earliestTime = ({ time, headers }: Pick<Message, "time" | "headers">): Date | undefined =>
  time !== undefined && headers["inbox-time-rule"] === withoutZone["inbox-time-rule"]
    ? new Date(time.getTime() - mostAheadMs)
    : time;

/**
 * Returns when a message was sent, in milliseconds since 1970: the earliest of what the producer (`time`), the broker
 * (`brokerTime`) and the id (`idTime`) say, because a producer's clock may be ahead. `undefined` if none of them is known.
 */
export function sentAt(time: Date | undefined, brokerTime?: number, idTime?: number): number | undefined {
  const earliest = earlier(earlier(time?.getTime() ?? Number.NaN, brokerTime), idTime);
  // `Date` reaches further back than PostgreSQL's timestamps.
  return Number.isFinite(earliest) ? Math.max(0, Math.floor(earliest)) : undefined;
}

const earlier = (one: number, other: number | undefined): number =>
  other === undefined || Number.isNaN(other) ? one : Number.isNaN(one) ? other : Math.min(one, other);
