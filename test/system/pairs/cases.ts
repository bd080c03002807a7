// Derives the cases from the two lists.
import { seededRandom, type Random } from "../../../examples/demo/random.ts";
import type { Entry } from "./lists/entry.ts";
import { events, type EventName } from "./lists/events.ts";
import { features, type FeatureName } from "./lists/features.ts";

export type Name = FeatureName | EventName;
/** A feature of each group, and up to two events, in the order of the lists. */
export type Case = readonly Name[];
export type Pair = readonly [Name, Name];

const groups = Object.values(features).map((group) => Object.keys(group) as Name[]);
const eventNames = Object.keys(events) as Name[];
const entries = Object.assign({}, ...Object.values(features), events) as Record<Name, Entry>;
const defaults: readonly Name[] = [...groups.map((group) => group[0]!), "nothing"];
export const names: readonly Name[] = [...groups.flat(), ...eventNames];

const groupOf = (name: string): readonly Name[] | undefined =>
  groups.find((group) => group.includes(name as Name));
const inOrder = (some: readonly Name[]): Case => names.filter((name) => some.includes(name));
const pairsIn = (some: Case): Pair[] => some.flatMap((a, at) => some.slice(at + 1).map((b): Pair => [a, b]));
const either = <T>([a, b]: Pair, ask: (one: Entry, other: Name) => T | undefined): T | undefined =>
  ask(entries[a], b) ?? ask(entries[b], a);

/** The error with which the product refuses a pair, if it does. */
const refusalOfPair = (pair: Pair): RegExp | undefined =>
  either(pair, (one, other) => one.refusedWith?.[other]);

export const refusalOf = (one: Case): RegExp | undefined => pairsIn(one).map(refusalOfPair).find(Boolean);

/** Says why a pair means nothing, if it does. */
export const whyApart = (pair: Pair): string | undefined =>
  either(pair, ({ needs, excludes }, other) => {
    const needed = needs?.find((name) => name !== other && groupOf(name)?.includes(other));
    return needed === undefined ? excludes?.[other] : `it needs ${needed}`;
  });

const canMeet = (pair: Pair): boolean => (whyApart(pair) ?? refusalOfPair(pair)) === undefined;

const allPairs = pairsIn(names).filter(([a, b]) => !groupOf(a)?.includes(b));
export const pairs = {
  possible: allPairs.filter(canMeet),
  refused: allPairs.filter(refusalOfPair),
  apart: allPairs.filter(whyApart),
};

/** How many of the possible pairs these cases have. */
export const coveredBy = (cases: readonly Case[]): number =>
  new Set(cases.filter((one) => !refusalOf(one)).flatMap((one) => pairsIn(one).map(String))).size;

/** A case's name leaves out the defaults, except the way in. */
export const nameOf = (one: Case): string =>
  one.filter((name, at) => at === 0 || !defaults.includes(name)).join(",");

/** Makes the case that has these entries, what they need, and otherwise the defaults. */
export function caseWith(given: readonly Name[]): Case {
  const all = [...given, ...given.flatMap((name) => (entries[name].needs ?? []) as Name[])];
  const rest = groups.filter((group) => !group.some((name) => all.includes(name))).map((group) => group[0]!);
  const hasTwoEvents = new Set(all.filter((name) => name in events)).size > 1;
  const made = inOrder([...all, ...rest, ...(hasTwoEvents ? [] : ["nothing" as const])]);
  const clash = pairsIn(made).find((pair) => groupOf(pair[0])?.includes(pair[1]) || whyApart(pair));
  if (clash) throw new Error(`No case has both ${clash.join(" and ")}.`);
  return made;
}

/** Chooses cases that together have all possible pairs, and one for each refusal. */
export function casesOf(seed: number): readonly Case[] {
  const random = seededRandom(seed);
  const open = new Map(pairs.possible.map((pair) => [String(pair), pair]));
  const cases: Case[] = [];
  const gain = (one: Case): number => pairsIn(one).filter((pair) => open.has(String(pair))).length;
  while (open.size > 0) {
    // Pairs of events are the rarest, because a case has only one.
    const left = [...open.values()];
    const ofEvents = left.filter(([first]) => first in events);
    const tries = Array.from({ length: 4 }, () =>
      grow(random.pick(ofEvents.length > 0 ? ofEvents : left), open, random),
    );
    const best = tries.reduce((one, other) => (gain(other) > gain(one) ? other : one));
    for (const pair of pairsIn(best)) open.delete(String(pair));
    cases.push(best);
  }
  return [...cases, ...pairs.refused.map(caseWith)];
}

/** Completes a pair to a case. Each further entry adds as many open pairs as it can. */
function grow(pair: Pair, open: ReadonlyMap<string, Pair>, random: Random): Case {
  const chosen: Name[] = [...pair];
  const missingEvents = pair.filter((name) => !(name in events)).map(() => eventNames);
  for (const choices of [
    ...missingEvents,
    ...groups.filter((group) => !pair.some((name) => group.includes(name))),
  ]) {
    const scored = choices
      .filter((name) => !chosen.includes(name) && chosen.every((other) => canMeet([name, other])))
      .map((name) => {
        const adds = chosen.filter((other) => open.has(`${name},${other}`) || open.has(`${other},${name}`));
        return { name, score: adds.length + random.next() };
      });
    chosen.push(scored.reduce((one, other) => (other.score > one.score ? other : one)).name);
  }
  return inOrder(chosen);
}
