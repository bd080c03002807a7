import type { CaseName, Subject } from "../subject.ts";

/** What does not depend on the client is asked of the same subject with ids. */
export const cursorCases: readonly CaseName[] = [
  "dies",
  "joins-and-leaves",
  "order",
  "poison",
  "cut-in-handler",
  "stopped-process",
];

/** The same subject with the offsets() protection: records are told apart by their places. */
export const withCursor = (subject: Subject): Subject => ({
  ...subject,
  name: subject.name.replace(")", ", cursor)"),
  namesByPlace: true,
  // The others are played with ids.
  ...(subject.variants === undefined ? {} : { variants: subject.variants.slice(0, 1) }),
  open: (t, needs, suite) => subject.open(t, { ...needs, namesByPlace: true }, suite),
});
