import type { ResendPreview } from "./resend.ts";

const reasons = {
  waiting: "An earlier resend has queued them.",
  erased: "They were erased.",
  expired: "Their lifetime has ended.",
  reused: "Later effects have their ids.",
} satisfies Record<keyof ResendPreview["leftOut"], string>;

/** Says how many sent effects a resend leaves out, and why. */
export const leftOutLines = ({ leftOut }: ResendPreview): readonly string[] =>
  Object.entries(reasons).flatMap(([reason, text]) => {
    const count = leftOut[reason as keyof typeof reasons];
    return count === 0 ? [] : `Effects left out: ${count.toLocaleString("en-US")}. ${text}`;
  });
