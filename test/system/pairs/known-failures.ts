// The faults that the pairs find, and that are not mended yet.
import type { Case, Name } from "./cases.ts";
import type { Failure, PromiseName } from "./oracle/promises.ts";

/** Each case that has all these entries must break this promise. It may break no other. */
export interface KnownFailure {
  readonly promise: PromiseName;
  readonly with: readonly Name[];
  /** What a user sees. */
  readonly fault: string;
  /** Set for a race, which no case can be sure to meet. It excuses only failures with such a text. */
  readonly race?: RegExp;
}

export const knownFailures: readonly KnownFailure[] = [
  ...(["correction", "killed-correction"] as const).map((event): KnownFailure => ({
    promise: "the cleanup deletes what is old",
    with: ["cleanup", event],
    fault: "After a correction, a rotation waits for the correction's consumer, which nobody uses any more.",
  })),
  ...(["github", "keep-failed"] as const).map((way): KnownFailure => ({
    promise: "an answer is true",
    with: [way, "function"],
    fault: "The short-lived worker for a repeat counts as a service, so a new webhook gets 202.",
    race: /nothing will apply it/,
  })),
  {
    promise: "requests do not pile up",
    with: ["many-schemas", "silent-database"],
    fault: "A call or a request waits twice for a connection, 30 seconds each time.",
    race: /has waited/,
  },
];

/** Returns the failures that the list does not have, and those of the list that did not happen. */
export function compareWithKnown(one: Case, failures: readonly Failure[], list: readonly KnownFailure[]) {
  const known = list.filter((entry) => entry.with.every((name) => one.includes(name)));
  return {
    unknown: failures.filter(
      ({ promise, detail }) =>
        !known.some((entry) => entry.promise === promise && (entry.race?.test(detail) ?? true)),
    ),
    mended: known.filter(
      (entry) => !entry.race && !failures.some(({ promise }) => entry.promise === promise),
    ),
  };
}
