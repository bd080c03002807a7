// What a run has exercised, and which seeds exercise the most.
import { promises, type PromiseName } from "./check/promises.ts";
import type { Played } from "./failure.ts";
import { planOf, stepKinds, type Plan } from "./history.ts";
import type { ReleaseName } from "./release-names.ts";
import { isCall, isKafka, type Setup } from "./setup.ts";

/** Among so many seeds, each value of each field of the setup occurs. */
const candidateCount = 600;

/** The plans among which a run chooses. */
export const candidatesFrom = (seed: number, release: ReleaseName): Plan[] =>
  Array.from({ length: candidateCount }, (_, index) => planOf(seed + index, release));

/** Such as `client: knex`. A list has one for each of its items. */
const traitsOf = (setup: Setup): string[] =>
  Object.entries(setup).flatMap(([field, value]) => [value].flat().map((one) => `${field}: ${String(one)}`));

const stepName = (kind: string): string => `step: ${kind}`;

/** Some code runs only if several traits and steps meet. A source has unsettled messages in hand only if its run handles them. */
function combinationsOf(setup: Setup, kinds: readonly string[]): string[] {
  const { broker, mode, from, form, transactions, protect, order, replicas } = setup;
  const how = setup.scheduled ? "scheduled" : "lasting";
  if (setup.declared && kinds.includes("move-back") && setup.ways.length > 2)
    return [`combination: a move from 0.4.0 to several declared routes, ${how}, and back`];
  if (from !== undefined) return [];
  const ends = mode === "inline" ? ["kill-overtaken", "restart"].filter((end) => kinds.includes(end)) : [];
  const isOrdered = protect !== "versions" && order !== "skip";
  return [
    ...ends.map((end) => `${end} with messages from ${broker} in hand`),
    ...(kinds.includes("handler") ? [`a broken handler, ${mode}`] : []),
    ...(kinds.includes("freeze") && replicas > 1 && form === "tx"
      ? [`one of two replicas freezes, ${mode}`]
      : []),
    ...["outage", "retry-after"]
      .filter((kind) => kinds.includes(kind))
      .map(
        (kind) =>
          `${kind} with ${setup.newInstances ? "a new relay in each scheduled call" : "a relay that is kept"}`,
      ),
    ...(kinds.includes("busy-pool") && setup.ways.some(isCall) ? ["a busy pool with callers"] : []),
    ...(kinds.includes("premature") && order === "park-key" ? ["a premature webhook with park-key"] : []),
    ...(setup.declared && setup.tenants.length > 0 && form !== "batch" && setup.outbox !== "own"
      ? ["effects that inherit their tenant"]
      : []),
    ...(transactions === "shared" && isOrdered ? [`order in shared transactions, as ${form}`] : []),
  ].map((name) => `combination: ${name}`);
}

const namesOf = (setup: Setup, kinds: readonly string[]): string[] => [
  ...new Set([...traitsOf(setup), ...kinds.map(stepName), ...combinationsOf(setup, kinds)]),
];

/** Few histories put these promises to the test. Those that have this setup and these steps are likely to. */
const rarePromises: Partial<Record<PromiseName, (setup: Setup, kinds: readonly string[]) => boolean>> = {
  "a paused run takes nothing": (setup, kinds) =>
    setup.mode === "inline" && !isKafka(setup) && setup.queue !== "auto-delete" && kinds.includes("pause"),
  "a FIFO group keeps its order": ({ broker, tenants, mode }, kinds) =>
    broker === "sqs" && tenants.length > 0 && mode === "inline" && kinds.includes("backlog"),
  "no handler begins before the time that it asked for": (_, kinds) => kinds.includes("suspend"),
  "a stored webhook does not block the event that it needs": (_, kinds) => kinds.includes("premature"),
  "an outage does not fill the quarantine": (_, kinds) => kinds.includes("outage"),
  "an effect that may have arrived is not repaired": (_, kinds) => kinds.includes("repair-effect"),
  "the next relay waits too": (_, kinds) => kinds.includes("retry-after"),
  "a scheduled call says when work is due": ({ scheduled, relay, ways }) =>
    scheduled && relay === "service" && ways.includes("accept"),
  "a relay waits as long as it is asked to": ({ destinations, relay }, kinds) =>
    destinations === "function" && relay === "service" && kinds.includes("destination"),
  "only what a destination does not take goes to quarantine": ({ relay }, kinds) =>
    relay === "service" && kinds.includes("destination"),
  "no attempt begins after maxElapsedMs or the lifetime": ({ relay, maxElapsedMs }, kinds) =>
    relay === "service" && maxElapsedMs !== undefined && kinds.includes("destination"),
};

function planned({ setup, steps }: Plan): string[] {
  const kinds = steps.map(({ kind }) => kind);
  const likely = Object.entries(rarePromises).filter(
    ([, isLikely]) => setup.from === undefined && isLikely(setup, kinds),
  );
  return [...namesOf(setup, kinds), ...likely.map(([promise]) => `promise: ${promise}`)];
}

/** Counts the histories that had each trait and combination, carried out each kind of step, and put each promise to the test. */
export function coverageOf(candidates: readonly Plan[], played: readonly Played[]): Map<string, number> {
  const wanted = [
    ...candidates.flatMap(planned),
    ...stepKinds.map(stepName),
    ...promises.map((promise) => `promise: ${promise}`),
  ];
  const counts = new Map(wanted.toSorted().map((name) => [name, 0]));
  for (const { plan, journal } of played) {
    const names = [
      ...namesOf(plan.setup, [...journal.stepsDone]),
      ...[...journal.tested].map((promise) => `promise: ${promise}`),
    ];
    for (const name of names) if (counts.has(name)) counts.set(name, counts.get(name)! + 1);
  }
  return counts;
}

export const gapsIn = (coverage: ReadonlyMap<string, number>): string[] =>
  [...coverage].filter(([, count]) => count === 0).map(([name]) => name);

/** The pairs of traits and steps that a plan has. A pair of steps has an order. */
function pairsOf({ setup, steps }: Plan): string[] {
  const names = [...traitsOf(setup), ...steps.map(({ kind }) => stepName(kind))];
  return [
    ...new Set(names.flatMap((one, index) => names.slice(index + 1).map((other) => `${one}, ${other}`))),
  ];
}

/** Returns a function that picks the plan with most of the `gaps`, and of those the one with most pairs that no earlier pick had. */
export function createPicker(candidates: readonly Plan[]): (gaps: readonly string[]) => Plan {
  const numbers = new Map<string, number>();
  const numberOf = (pair: string): number => numbers.get(pair) ?? numbers.set(pair, numbers.size).size - 1;
  const left = new Set(
    candidates.map((plan) => ({ plan, names: planned(plan), pairs: pairsOf(plan).map(numberOf) })),
  );
  const seen = new Uint8Array(numbers.size);
  return (gaps) => {
    const scored = [...left].map((one) => ({
      one,
      score:
        numbers.size * one.names.filter((name) => gaps.includes(name)).length +
        one.pairs.filter((pair) => seen[pair] === 0).length,
    }));
    const { one } = scored.reduce((best, next) => (next.score > best.score ? next : best));
    left.delete(one);
    for (const pair of one.pairs) seen[pair] = 1;
    return one.plan;
  };
}

/**
 * Yields `count` plans that have all traits and steps, and as many pairs of them as possible. The choice does not depend on the
 * machine. Whether a step is possible does, so up to `spare` more follow while `played` has gaps.
 */
export function* coveringPlans(
  candidates: readonly Plan[],
  { count, spare }: { readonly count: number; readonly spare: number },
  played: readonly Played[],
): Generator<Plan> {
  const pick = createPicker(candidates);
  const unplanned = new Set(candidates.flatMap(planned));
  for (let n = 0; n < count; n++) {
    const plan = pick([...unplanned]);
    for (const name of planned(plan)) unplanned.delete(name);
    yield plan;
  }
  for (let n = 0; n < spare; n++) {
    const gaps = gapsIn(coverageOf(candidates, played));
    if (gaps.length === 0) return;
    yield pick(gaps);
  }
}
