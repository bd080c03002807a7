import { showList, showValue } from "../util/show-value.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";
import type { Facts } from "./facts.ts";

/** What a check has found. */
export interface Problem {
  /** What is wrong. */
  readonly problem: string;
  /** Why it matters. */
  readonly why: string;
  /** What to do. */
  readonly fix: string;
  /** The commands for that. SQL ends with a semicolon. The others are for a shell. */
  readonly commands?: readonly string[];
  /** Which consumers, tables and so on have the problem. These names stay the same while it lasts. */
  readonly about?: readonly string[];
}

export type Check = (facts: Facts) => Problem | false | undefined;

/** Something that has a problem. `details` can change while it lasts. */
export interface Part {
  readonly name: string;
  readonly details?: string;
}

/** Where the counts of what waits end, so that they are fast. */
export const mostCounted = 1_000;

/** `"accounting" (12 messages)`, `"email" (over 1,000 effects)`. */
export const countedPart = (
  { consumer, destination }: QueueFilter,
  count: number,
  one: string = consumer === undefined ? "effect" : "message",
): Part => ({
  name: showValue(consumer ?? destination),
  details: `${count > mostCounted ? "over 1,000" : count} ${one}${count === 1 ? "" : "s"}`,
});

/** The problem that these have, if there are any. `list`: the first five, and how many more. */
export function ifAny(
  parts: readonly (Part | string)[],
  problem: (list: string) => Problem,
): Problem | undefined {
  if (parts.length === 0) return undefined;
  const all = parts.map((part) => (typeof part === "string" ? { name: part } : part));
  const shown = all.map(({ name, details }: Part) => (details ? `${name} (${details})` : name));
  return { ...problem(showList(shown)), about: all.map(({ name }) => name) };
}
