// What a run has exercised, and which seeds exercise the most.
import { promises, type PromiseName } from "./check/promises.ts";
import type { Played } from "./failure.ts";
import { handMade, planOf, stepKinds, type Plan, type StepKind } from "./history.ts";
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
  if (kinds.includes("move-back") && setup.ways.length > 2)
    return [`combination: a move from ${from} with several routes, ${how}, and back`];
  if (from !== undefined) return [];
  const ends = mode === "inline" ? ["kill-overtaken", "restart"].filter((end) => kinds.includes(end)) : [];
  const isOrdered = protect !== "versions" && order !== "skip";
  return [
    ...ends.map((end) => `${end} with messages from ${broker} in hand`),
    ...(kinds.includes("handler") ? [`a broken handler, ${mode}`] : []),
    ...(kinds.includes("handler") && setup.missesRow === true ? ["an update that changes no row"] : []),
    ...(kinds.includes("freeze") && replicas > 1 && form === "tx"
      ? [`one of two replicas freezes, ${mode}`]
      : []),
    ...["outage", "retry-after"]
      .filter((kind) => kinds.includes(kind))
      .map(
        (kind) =>
          `${kind} with ${setup.newInstances ? "a new relay in each scheduled call" : "a relay that is kept"}`,
      ),
    ...(kinds.includes("rotate") && mode === "inline" ? ["lone copies from a queue after a rotation"] : []),
    ...(kinds.includes("busy-pool") && setup.ways.some(isCall) ? ["a busy pool with callers"] : []),
    ...(kinds.includes("premature") && order === "park-key" ? ["a premature webhook with park-key"] : []),
    ...(setup.tenants.length > 0 && form !== "batch" && setup.outbox !== "own"
      ? ["effects that inherit their tenant"]
      : []),
    ...(setup.joined === true && setup.callbacks ? ["a joined client with callbacks"] : []),
    ...(transactions === "shared" && isOrdered ? [`order in shared transactions, as ${form}`] : []),
  ].map((name) => `combination: ${name}`);
}

const namesOf = (setup: Setup, kinds: readonly string[]): string[] => [
  ...new Set([...traitsOf(setup), ...kinds.map(stepName), ...combinationsOf(setup, kinds)]),
];

/** What is likely to put a promise to the test: this step, in a setup that fits. */
interface Trial {
  readonly step?: StepKind;
  readonly fits?: (setup: Setup) => boolean;
}

/** Few histories put these promises to the test. */
const rarePromises: Partial<Record<PromiseName, Trial>> = {
  "a paused run takes nothing": {
    step: "pause",
    fits: (setup) => setup.mode === "inline" && !isKafka(setup) && setup.queue !== "auto-delete",
  },
  "other routes go on beside a paused one": { step: "pause-parts", fits: ({ ways }) => ways.length > 1 },
  "a FIFO group keeps its order": {
    step: "backlog",
    fits: ({ broker, tenants, mode }) => broker === "sqs" && tenants.length > 0 && mode === "inline",
  },
  "no handler begins before the time that it asked for": { step: "suspend" },
  "a stored webhook does not block the event that it needs": { step: "premature" },
  "a verified webhook is not left to its sender": { step: "give-up" },
  "a webhook whose sender has given up is due within minutes": { step: "give-up" },
  "only what cannot be processed is declined": { fits: (setup) => setup.keepsNothing === true },
  "an outage does not fill the quarantine": { step: "outage" },
  "an effect that may have arrived is not repaired": { step: "repair-effect" },
  "a reminder waits for the stored messages of its key": { step: "remind" },
  "each effect has one result": { step: "remind" },
  "each effect that ends unsent is reported once": {
    step: "destination",
    fits: (setup) => setup.ownRoutes === true,
  },
  "the next relay waits too": { step: "retry-after" },
  "a scheduled call says when work is due": {
    fits: (setup) => setup.scheduled && setup.ways.includes("accept"),
  },
  "a relay waits as long as it is asked to": {
    step: "destination",
    fits: (setup) => setup.destinations === "function",
  },
  "only what a destination does not take goes to quarantine": { step: "destination" },
  "no attempt begins after maxElapsedMs or the lifetime": {
    step: "destination",
    fits: (setup) => setup.maxElapsedMs !== undefined,
  },
};

/** The first round nearly always tests these without a plan for it. */
const usualPromises: Partial<Record<PromiseName, Trial>> = {
  "a claim in the caller's transaction commits or rolls back with it": { step: "own-transactions" },
  "a reminder runs once, when it is due": { step: "remind" },
  "each tick that is owed runs once, in order": { step: "ticks" },
  "a timer runs as its last call says, with its message's key": { step: "timers" },
  "an explanation is true": { step: "explain" },
  "each entry in quarantine has its dead letter": {
    step: "decide",
    fits: (setup) => setup.deadLetters === true,
  },
  "a resend sends the same again, in each key's order": { step: "resend" },
  "what waits for a frozen process is reported": {
    step: "freeze",
    fits: ({ replicas, form, mode }) => replicas > 1 && form === "tx" && mode === "inline",
  },
};

const trials = { ...rarePromises, ...usualPromises };

function planned({ setup, steps }: Plan): string[] {
  const kinds = steps.map(({ kind }) => kind);
  const likely = Object.entries(trials).filter(
    ([, { step = "send", fits }]) =>
      setup.from === undefined && kinds.includes(step) && (fits?.(setup) ?? true),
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

/** How often a spare history takes the step that a promise needs. */
const repeats = 4;

/** A history for one gap. If a promise needs a step, the history takes that step several times, and no other. */
function spareFor(gap: string, pick: (gaps: readonly string[]) => Plan): Plan {
  const plan = pick([gap]);
  const { step } = trials[gap.replace("promise: ", "") as PromiseName] ?? {};
  if (step === undefined) return plan;
  const round: StepKind[] = [step, "send"];
  return handMade(plan, {}, ["send", ...Array.from({ length: repeats }, () => round).flat(), "settle"]);
}

/**
 * Yields rounds of plans. Play each round to its end before you ask for the next one. The first has `count` plans with all traits and
 * steps, and as many pairs of them as possible. That choice does not depend on the machine. Whether a step is possible does, so up to
 * `spare` more plans follow while `played` has gaps.
 */
export function* coveringRounds(
  candidates: readonly Plan[],
  { count, spare }: { readonly count: number; readonly spare: number },
  played: readonly Played[],
): Generator<readonly Plan[]> {
  const pick = createPicker(candidates);
  const unplanned = new Set(candidates.flatMap(planned));
  for (const promise of Object.keys(usualPromises)) unplanned.delete(`promise: ${promise}`);
  yield Array.from({ length: count }, () => {
    const plan = pick([...unplanned]);
    for (const name of planned(plan)) unplanned.delete(name);
    return plan;
  });
  for (let left = spare; left > 0;) {
    const gaps = gapsIn(coverageOf(candidates, played)).slice(0, left);
    if (gaps.length === 0) return;
    left -= gaps.length;
    yield gaps.map((gap) => spareFor(gap, pick));
  }
}
