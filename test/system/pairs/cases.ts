// Derives the cases from the two lists.
import { isAtLeast } from "../../releases/releases.ts";
import { seededRandom, type Random } from "../../../examples/demo/random.ts";
import { outages, type Entry } from "./lists/entry.ts";
import { events, type EventName } from "./lists/events.ts";
import { features, type FeatureName } from "./lists/features.ts";
import { troubles, type TroubleName } from "./lists/troubles.ts";

export type Name = FeatureName | EventName | TroubleName | "backlog";
/** A feature of each group, and up to two events, in the order of the lists. With `backlog`, it plays `catch-up.ts`. With troubles in place of events, it plays `steady.ts`. */
export type Case = readonly Name[];
export type Pair = readonly [Name, Name];

const groups = Object.values(features).map((group) => Object.keys(group) as Name[]);
const eventNames = Object.keys(events) as Name[];
/** Its course knows the lanes of an ordinary service. */
const backlog: Entry = { needs: ["ids", "own", "usual-pool", "service"] };
export const entries = Object.assign({ backlog }, ...Object.values(features), events, troubles) as Record<
  Name,
  Entry
>;
const defaults: readonly Name[] = groups.map((group) => group[0]!);
/** These have a course of their own, and cover no pair. */
const ownCourses: readonly Name[] = [...(Object.keys(troubles) as Name[]), "backlog"];
export const names: readonly Name[] = [...groups.flat(), ...eventNames, ...ownCourses];

const groupOf = (name: string): readonly Name[] | undefined =>
  groups.find((group) => group.includes(name as Name));
const inOrder = (some: readonly Name[]): Case => names.filter((name) => some.includes(name));

/** Each pair is one object, so that a set can hold it. */
const pairTable = new Map(names.map((a) => [a, new Map(names.map((b) => [b, [a, b] as Pair]))]));
const pairOf = (a: Name, b: Name): Pair => pairTable.get(a)!.get(b)!;

function pairsIn(some: Case): readonly Pair[] {
  const found: Pair[] = [];
  for (const [at, a] of some.entries()) for (const b of some.slice(at + 1)) found.push(pairOf(a, b));
  return found;
}

const either = <T>([a, b]: Pair, ask: (one: Entry, other: Name) => T | undefined): T | undefined =>
  ask(entries[a], b) ?? ask(entries[b], a);

/** The error with which the product refuses a pair, if it does. */
const refusalOfPair = (pair: Pair): RegExp | undefined =>
  either(pair, (one, other) => one.refusedWith?.[other]);

export const refusalOf = (one: Case): RegExp | undefined => pairsIn(one).map(refusalOfPair).find(Boolean);

/** Says why a pair means nothing, if it does. */
export const whyApart = (pair: Pair): string | undefined =>
  either(pair, ({ needs, excludes }, other) => {
    const brought = [other, ...((entries[other].needs ?? []) as Name[])];
    const needed = needs?.find((name) => brought.some((one) => name !== one && groupOf(name)?.includes(one)));
    return needed === undefined ? excludes?.[other] : `it needs ${needed}`;
  });

const canMeet = (pair: Pair): boolean => (whyApart(pair) ?? refusalOfPair(pair)) === undefined;

const allPairs = pairsIn(names).filter(([a, b]) => !groupOf(a)?.includes(b) && !ownCourses.includes(b));
export const pairs = {
  possible: allPairs.filter(canMeet),
  refused: allPairs.filter(refusalOfPair),
  apart: allPairs.filter(whyApart),
};

/** What holds an entry back in this case. */
export const obstaclesOf = (name: Name, one: Case): readonly string[] =>
  (entries[name].heldBackBy ?? []).filter((all) =>
    all.includes(",")
      ? all.split(",").every((part) => one.includes(part as Name))
      : one.includes(all as Name),
  );

/**
 * The pairs that a case covers. An entry that is held back meets only its one obstacle: the case lets it go on after that obstacle has ended.
 * So `github,refuses,pause-route` covers a 403 after a pause, but not a 403 for GitHub.
 */
export function pairsMetIn(one: Case): readonly Pair[] {
  if (one.some((name) => ownCourses.includes(name))) return [];
  const free = one.filter((name) => obstaclesOf(name, one).length === 0);
  const held = one
    .filter((name) => !free.includes(name))
    .flatMap((name) => {
      const [obstacle, ...others] = obstaclesOf(name, one) as Name[];
      return others.length === 0 && free.includes(obstacle!)
        ? [pairOf(...(inOrder([name, obstacle!]) as Pair))]
        : [];
    });
  return [...pairsIn(free), ...held];
}

/** How many of the possible pairs these cases cover. */
export const coveredBy = (cases: readonly Case[]): number =>
  new Set(cases.filter((one) => !refusalOf(one)).flatMap(pairsMetIn)).size;

/** A case's name leaves out the defaults, except the way in. */
export const nameOf = (one: Case): string =>
  one.filter((name, at) => at === 0 || !defaults.includes(name)).join(",");

/** Makes the case that has these entries, what they need, and otherwise the defaults. */
export function caseWith(given: readonly Name[]): Case {
  const all = [...given, ...given.flatMap((name) => (entries[name].needs ?? []) as Name[])];
  const rest = groups.filter((group) => !group.some((name) => all.includes(name))).map((group) => group[0]!);
  const made = inOrder([...all, ...rest]);
  const clash = pairsIn(made).find((pair) => groupOf(pair[0])?.includes(pair[1]) || whyApart(pair));
  if (clash) throw new Error(`No case has both ${clash.join(" and ")}.`);
  return made;
}

/** Returns the case without the features that this version of the product lacks. */
export const caseForVersion = (one: Case, version: string): Case =>
  caseWith(one.filter((name) => isAtLeast(version, entries[name].since ?? "0")));

/** What many services have or meet. All other entries are rare. */
const common: readonly Name[] = [
  ...defaults,
  "github",
  "source",
  "read-write",
  "effects",
  "history",
  "replicas",
  "broken-release",
  "stop",
];

const hasOwnCases = (name: Name): boolean => entries[name].ownCases !== undefined;

const ownCases: readonly Case[] = names.flatMap((name) =>
  (entries[name].ownCases ?? []).map((others) => caseWith([name, ...(others.split(",") as Name[])])),
);

/** The pairs of each push: all but those of two rare entries, and those of an entry with its own cases. */
export const usualPairs: readonly Pair[] = pairs.possible.filter(
  (pair) => pair.some((name) => common.includes(name)) && !pair.some(hasOwnCases),
);

/** Each event with the README's route and with a broker's, and each event that stores webhooks with a sender that does not repeat. */
const ordinaryCases: readonly Case[] = [
  ...eventNames
    .filter((event) => !hasOwnCases(event))
    .flatMap((event) => [caseWith(["stripe", event]), caseWith(["source", event])]),
  ...(["pause-route", "broken-release", "broken-type", "service-down"] as const).map((event) =>
    caseWith(["github", event]),
  ),
  // The only event with a permanent error, for the routes that have no quarantine.
  caseWith(["keep-nothing", "repair"]),
  caseWith(["idempotency-key", "repair", "broken-release"]),
  // A route that keeps no order has its own rules for stored webhooks.
  caseWith(["stripe", "versions", "refuses"]),
  caseWith(["keep-failed", "idempotent", "refuses"]),
];

const routeEvents: Case = ["pause-consumer", "pause-route", "broken-release", "broken-type", "service-down"];
const databaseOutages = outages as readonly EventName[];
const withBacklog = (...cases: readonly Case[]): readonly Case[] =>
  cases.map((one) => caseWith([...one, "backlog"]));

/**
 * The ordinary services that must catch up. With `effects`, the relay is behind, and otherwise the inbox. A paused `source` leaves its
 * backlog at the broker, so `accept` stores one in its place.
 */
export const backlogCases = {
  usual: withBacklog(
    ["source", "broken-release"],
    ["source", "service-down"],
    ["accept", "pause-route", "silent-database"],
    ["stripe", "pause-route"],
    ["stripe", "broken-release"],
    ["github", "service-down"],
    ["source", "effects", "pause-destination"],
    ["source", "effects", "failing-destination"],
    ["source", "effects", "pause-destination", "read-only-database"],
  ),
  all: withBacklog(
    ...(["stripe", "github", "source"] as const).flatMap((way) =>
      routeEvents.map((event): Case => [way, event]),
    ),
    ...databaseOutages.flatMap((outage): readonly Case[] => [
      ...(["stripe", "github", "accept"] as const).map((way): Case => [way, "pause-route", outage]),
      ["source", outage],
      ["source", "effects", "pause-destination", outage],
    ]),
    ["source", "effects", "pause-destination"],
    ["source", "effects", "failing-destination"],
  ),
};

const troubleLists: readonly Case[] = [
  ["tenant-down", "second-outage"],
  ["few-time-out"],
  ["rate-limit"],
  ["peak"],
  ["stalled-database"],
];
const withEach = (services: readonly Case[], lists: readonly Case[]): readonly Case[] =>
  services.flatMap((service) => lists.map((list) => caseWith([...service, ...list])));
const ordinaryServices: readonly Case[] = [["source"], ["github"], ["source", "effects"]];

/** A broker, a sender that does not repeat and the relay, each with each trouble. */
export const troubleCases = {
  usual: [...withEach(ordinaryServices, troubleLists), caseWith(["stripe", "peak"])],
  all: [
    ...withEach(ordinaryServices, [...troubleLists, ["few-time-out", "second-outage"]]),
    ...withEach([["stripe"]], troubleLists.slice(1)),
    ...withEach(
      [
        ["source", "replicas"],
        ["github", "postgres-js"],
      ],
      troubleLists.slice(0, 3),
    ),
  ],
};

/** Returns the ordinary cases, further cases that together have the wanted pairs, and one for each refusal. */
export function casesOf(seed: number, wanted: readonly Pair[] = usualPairs): readonly Case[] {
  const random = seededRandom(seed);
  const general = wanted.filter((pair) => !pair.some(hasOwnCases));
  const own = wanted.filter((pair) => pair.some(hasOwnCases));
  return [
    ...cover(ordinaryCases, general, random),
    ...cover(ownCases, own, random),
    ...pairs.refused.map(caseWith),
  ];
}

/** Adds cases to the given cases until they have the wanted pairs. */
function cover(given: readonly Case[], wanted: readonly Pair[], random: Random): readonly Case[] {
  const open = new Set(wanted);
  const cases = [...given];
  for (const pair of cases.flatMap(pairsMetIn)) open.delete(pair);
  while (open.size > 0) {
    // Pairs of events are the rarest, because a case has only one.
    const left = [...open.values()];
    const ofEvents = left.filter(([first]) => first in events);
    const one = grow(random.pick(ofEvents.length > 0 ? ofEvents : left), open, random);
    for (const pair of pairsMetIn(one)) open.delete(pair);
    cases.push(one);
  }
  return cases;
}

const rarity = new Map(
  names.map((name) => [
    name,
    (groupOf(name)?.filter((one) => !hasOwnCases(one)).length ?? 9) *
      (1 + (entries[name].heldBackBy?.length ?? 0) / 6),
  ]),
);
/** Few cases can cover a pair whose entries have many alternatives or obstacles, so it goes first. */
const weightOf = ([a, b]: Pair): number => rarity.get(a)! * rarity.get(b)!;

/** Completes a pair to a case that covers it. Each further entry adds as many open pairs as it can. */
function grow(pair: Pair, open: ReadonlySet<Pair>, random: Random): Case {
  const chosen: Name[] = [...pair];
  const luckOf = (name: Name): number =>
    entries[name].rareUnless?.every((other) => !chosen.includes(other as Name)) ? -1 : random.next();
  const missingEvents = pair.filter((name) => !(name in events)).map(() => eventNames);
  for (const choices of [
    ...missingEvents,
    ...groups.filter((group) => !pair.some((name) => group.includes(name))),
  ]) {
    const scored = choices
      .filter((name) => !hasOwnCases(name))
      .filter((name) => !chosen.includes(name) && chosen.every((other) => canMeet([name, other])))
      .map((name) => ({ name, met: pairsMetIn(inOrder([...chosen, name])) }))
      .filter(({ met }) => met.includes(pair))
      .map(({ name, met }) => ({
        name,
        score: met.reduce((sum, one) => sum + (open.has(one) ? weightOf(one) : 0), luckOf(name)),
      }));
    chosen.push(scored.reduce((one, other) => (other.score > one.score ? other : one)).name);
  }
  return inOrder(chosen);
}
