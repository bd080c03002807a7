import { randomFor, weightedFor } from "./chance.ts";
import { keptHistories } from "./kept.ts";
import type { ReleaseName } from "./release-names.ts";
import { chooseSetup, isKafka, type Setup } from "./setup.ts";

/** How often each kind of step comes, if a history has it at all. world/steps.ts says what they do. */
const weights = {
  kill: 4,
  "kill-overtaken": 2,
  "kill-server": 2,
  "kill-broker": 2,
  restart: 2,
  cut: 1,
  freeze: 4,
  backlog: 2,
  partitions: 3,
  days: 4,
  handler: 3,
  "bad-messages": 2,
  destination: 6,
  pause: 3,
  decide: 3,
  "decide-many": 1,
  advice: 1,
  hurry: 2,
  explain: 1,
  namesake: 1,
  "own-transactions": 3,
  "ignored-copies": 5,
  redrive: 2,
  request: 2,
  cancel: 4,
  replay: 3,
  "replay-again": 2,
  rename: 1,
  "rename-consumer": 1,
  cleanup: 2,
  rotate: 2,
  forget: 4,
  lock: 2,
  "lock-schema": 3,
  premature: 3,
  "give-up": 5,
  "take-copies": 3,
  outage: 3,
  "retry-after": 3,
  "busy-pool": 2,
  suspend: 3,
  "repair-effect": 1,
  remind: 5,
} as const;

const placed = [
  "send",
  "settle",
  "migrate",
  "move",
  "move-back",
  "pause-parts",
  "rekey",
  "resend",
  "give-up-waiting",
  "ticks",
  "timers",
] as const;

export type StepKind = keyof typeof weights | (typeof placed)[number];

export const stepKinds = [...Object.keys(weights), ...placed] as StepKind[];

/** The broker deletes an auto-delete queue when its last consumer goes. */
const mayEnd = ({ queue }: Setup): boolean => queue !== "auto-delete";
const mayReplay = ({ protect, tenants }: Setup): boolean => protect === "ids" && tenants.length === 0;
/** `maxElapsedMs` ends the attempts in an outage. */
const mayWaitOut = ({ maxElapsedMs }: Setup): boolean => maxElapsedMs === undefined;

/** The kinds that only some setups have. */
const needs: Partial<Record<StepKind, (setup: Setup) => boolean>> = {
  kill: mayEnd,
  "kill-overtaken": (setup) => mayEnd(setup) && setup.rough,
  "bad-messages": ({ rough }) => rough,
  "kill-server": mayEnd,
  restart: mayEnd,
  rename: mayEnd,
  "rename-consumer": ({ tenants }) => tenants.length === 0,
  "kill-broker": ({ broker }) => broker === "nats",
  partitions: isKafka,
  "lock-schema": ({ tenants, protect, rough, scheduled, mode, replicas }) =>
    tenants.length > 0 &&
    protect === "ids" &&
    rough &&
    !scheduled &&
    // docs/advanced/many-schemas.md: a replica can overtake what another has stored in the default schema.
    (mode === "inline" || replicas === 1),
  explain: ({ protect }) => protect === "ids",
  "ignored-copies": ({ ignoresCopies }) => ignoresCopies,
  namesake: ({ protect }) => protect === "ids",
  "own-transactions": ({ protect }) => protect !== "idempotent",
  rotate: ({ protect }) => protect === "ids",
  days: ({ days }) => days,
  remind: ({ ownRoutes }) => ownRoutes === true,
  forget: ({ forgets }) => forgets,
  replay: mayReplay,
  "replay-again": mayReplay,
  premature: ({ storesWebhooks, protect }) => storesWebhooks && protect !== "versions",
  "give-up": ({ webhook }) => webhook === "shopify",
  "take-copies": ({ webhook, from }) => webhook === "shopify" && from !== undefined,
  outage: (setup) => mayEnd(setup) && mayWaitOut(setup),
  "retry-after": (setup) => mayEnd(setup) && mayWaitOut(setup),
  suspend: (setup) =>
    setup.replicas > 1 &&
    setup.rough &&
    !setup.scheduled &&
    setup.form !== "batch" &&
    setup.maxElapsedMs === undefined &&
    (setup.mode === "store-first" || setup.ways.includes("accept")),
};

/** A history that can have these kinds always does. */
const always: readonly string[] = ["decide", "forget", "days", "remind"];

/** A step has its own seed, so that it does the same when other steps are left out. */
export interface Step {
  readonly number: number;
  readonly kind: StepKind;
  readonly seed: number;
}

/** All that a seed decides. The timing is left to the machine. */
export interface Plan {
  readonly seed: number;
  readonly release: ReleaseName;
  readonly setup: Setup;
  readonly steps: readonly Step[];
  /** Set if it is a history of kills alone. */
  readonly kills?: number;
  /** Set if someone has changed what the seed chose. */
  readonly handMade?: { readonly changes: Partial<Setup>; readonly kinds: readonly StepKind[] | undefined };
}

export function planOf(seed: number, release: ReleaseName): Plan {
  const setup = chooseSetup(seed, release);
  const kept = keptHistories.get(seed);
  if (kept !== undefined) {
    const steps = kept.steps.map(([kind, seed], index) => ({ number: index + 1, kind, seed }));
    const newer = {
      joined: false,
      returnsIgnored: false,
      sentHistory: false,
      redacts: false,
      sendsWebhooks: false,
      deadLetters: false,
      letterHeaders: false,
      ownRoutes: false,
      later: false,
      keylessInParallel: false,
      missesRow: false,
      keepsNothing: false,
      readsPageToken: false,
      looksUp: false,
      producerAlias: false,
      keyFrom: false,
      producerFunction: false,
      allowsDrops: false,
      statesWindow: false,
      plainNats: false,
      decodesJson: false,
    };
    return { seed, release, setup: { ...setup, ...newer, ...kept.setup }, steps };
  }
  const kinds = chooseKinds(seed, setup);
  if (setup.from !== undefined) {
    kinds.splice(Math.ceil((2 * kinds.length) / 3), 0, "move-back", "send", "move");
    kinds.splice(1, 0, "migrate", "move");
  }
  if (setup.later === true) kinds.splice(Math.ceil(kinds.length / 2), 0, "ticks", "timers");
  // It comes last, so the steps before it stay as they were.
  if (randomFor(seed, "pause-parts").chance(0.25)) kinds.push("pause-parts");
  if (setup.from === undefined && kinds.includes("handler")) kinds.push("give-up-waiting");
  if (setup.encrypted && setup.from === undefined) kinds.push("rekey");
  if (setup.sentHistory === true) kinds.push("resend");
  return { seed, release, setup, steps: stepsOf(kinds, seed) };
}

/** A history of kills alone. One in ten hits PostgreSQL, and one in twenty NATS. */
export function killPlanOf(seed: number, release: ReleaseName, kills: number): Plan {
  const plain = { broker: "nats", queue: "plain", topics: 1, protect: "ids", from: undefined } as const;
  const setup: Setup = { ...chooseSetup(seed, release), ...plain };
  const kinds = Array.from({ length: kills }, (_, index): StepKind[] =>
    index % 10 === 4 ? ["kill-server", "decide"] : index % 20 === 9 ? ["kill-broker", "kill"] : ["kill"],
  );
  return { seed, release, setup, kills, steps: stepsOf(kinds.flat(), seed) };
}

/** The history of a seed, with these changes to its setup, and with these steps if there are any. */
export function handMade(plan: Plan, changes: Partial<Setup>, kinds?: readonly StepKind[]): Plan {
  const steps = kinds === undefined ? plan.steps : stepsOf(kinds, plan.seed);
  return { ...plan, setup: { ...plan.setup, ...changes }, steps, handMade: { changes, kinds } };
}

function stepsOf(kinds: readonly StepKind[], seed: number): Step[] {
  const random = randomFor(seed, "steps");
  return kinds.map((kind, index) => ({ number: index + 1, kind, seed: random.whole(0, 2 ** 31) }));
}

/** Each history has only some kinds of steps, so that those meet each other more often. */
function chooseKinds(seed: number, setup: Setup): StepKind[] {
  const some = Object.entries(weights).filter(
    ([kind]) =>
      (needs[kind as StepKind]?.(setup) ?? true) &&
      (always.includes(kind) || randomFor(seed, kind).chance(0.4)),
  );
  const chosen = Object.fromEntries(some) as Record<StepKind, number>;
  const random = randomFor(seed, "kinds");
  const kinds: StepKind[] = ["send"];
  for (let left = random.whole(7, 12); left > 0; left--) {
    kinds.push(weightedFor(seed, `step ${left}`, chosen));
    if (random.chance(0.7)) kinds.push("send");
    if (random.chance(0.4)) kinds.push("settle");
  }
  return kinds;
}
