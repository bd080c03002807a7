// Judges whether a service that is behind catches up. It reads only counts.
import type { Failure } from "./promises.ts";

/** What a case has counted just before it opened the gate. */
export interface Round {
  /** The calls that waited at the gate. */
  readonly running: number;
  /** The keys that had work. */
  readonly keys: number;
  /** The letters that were sent, and were not done. */
  readonly backlog: number;
}

/** The margin is for rounds in which the machine stalls. 0.9.0 uses 0.35 to 0.6 of its lanes. */
const leastUse = 0.75;

/** Returns the promises that these rounds break. `lanes`: how many calls may run at a time. */
export function judgeProgress(rounds: readonly Round[], lanes: number): readonly Failure[] {
  const list = (field: keyof Round): string => rounds.map((round) => round[field]).join(" ");
  // With few keys, idle lanes are no fault, and the rounds prove nothing.
  if (rounds.length < 2 || rounds.some(({ keys }) => keys < lanes))
    return [{ promise: "each entry happens", detail: `the keys of the backlog, by round: ${list("keys")}` }];

  const failures: Failure[] = [];
  const calls = rounds.reduce((sum, { running }) => sum + running, 0);
  if (calls < leastUse * lanes * rounds.length)
    failures.push({
      promise: "a backlog uses the lanes",
      detail: `calls at a time, of ${lanes}: ${list("running")}; keys with work: ${list("keys")}`,
    });
  if (rounds.at(-1)!.backlog >= rounds[0]!.backlog)
    failures.push({ promise: "a backlog shrinks", detail: `the backlog, by round: ${list("backlog")}` });
  return failures;
}
