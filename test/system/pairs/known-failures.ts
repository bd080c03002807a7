// The faults that the pairs find, and that are not mended yet.
import type { Case, Name } from "./cases.ts";
import type { Failure, PromiseName } from "./oracle/promises.ts";

/** Each case that has all these entries must break this promise. It may break no other. */
export interface KnownFailure {
  readonly promise: PromiseName;
  readonly with: readonly Name[];
  /** What a user sees. */
  readonly fault: string;
}

export const knownFailures: readonly KnownFailure[] = [];

/** Returns the failures that the list does not have, and those of the list that did not happen. */
export function compareWithKnown(one: Case, failures: readonly Failure[], list: readonly KnownFailure[]) {
  const known = list.filter((entry) => entry.with.every((name) => one.includes(name)));
  return {
    unknown: failures.filter(({ promise }) => !known.some((entry) => entry.promise === promise)),
    mended: known.filter((entry) => !failures.some(({ promise }) => entry.promise === promise)),
  };
}
