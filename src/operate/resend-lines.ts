import type { ResendPreview, Resent } from "./resend.ts";
import type { Unsent } from "./unsent-effects.ts";

const reasons = {
  waiting: "An earlier resend has queued them.",
  erased: "They were erased.",
  expired: "Their lifetime has ended.",
  reused: "Later effects have their ids, or a resultRoute has been told that they have expired.",
} satisfies Record<keyof ResendPreview["leftOut"], string>;

const unsentReasons = {
  expired: "They expired before the destination confirmed them.",
  discarded: "They were discarded.",
  cancelled: "They were cancelled.",
} satisfies Record<keyof Unsent, string>;

const linesOf = (texts: Record<string, string>, counts: Readonly<Record<string, number>> = {}): string[] =>
  Object.entries(texts).flatMap(([reason, text]) =>
    counts[reason] ? `Effects left out: ${counts[reason].toLocaleString("en-US")}. ${text}` : [],
  );

/** Says how many effects a resend leaves out, and why. `howToRenew` follows the line about those that expired unsent. */
export const leftOutLines = ({ leftOut, unsent }: ResendPreview, howToRenew = ""): readonly string[] => [
  ...linesOf(reasons, leftOut),
  ...linesOf({ ...unsentReasons, expired: `${unsentReasons.expired} ${howToRenew}`.trim() }, unsent),
];

/** Says what a renewal has done beyond its count. */
export const extendedLines = ({ extended }: Resent): readonly string[] =>
  extended ? [`Later effects that have also got the new lifetime: ${extended.toLocaleString("en-US")}.`] : [];
