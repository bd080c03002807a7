import { seededRandom, type Random } from "../../../examples/demo/random.ts";
import type { ReleaseName } from "./release.ts";
import { chooseSetup, weighted, type Setup } from "./setup.ts";

/** How often each kind of step comes, if a history has it at all. world/steps.ts says what they do. */
const weights = {
  kill: 4,
  "kill-server": 2,
  "kill-broker": 1,
  restart: 2,
  cut: 1,
  handler: 3,
  destination: 5,
  pause: 2,
  decide: 3,
  redrive: 2,
  request: 1,
  replay: 3,
  rename: 1,
  cleanup: 1,
  lock: 3,
} as const;

export type StepKind = keyof typeof weights | "send" | "forget" | "settle" | "migrate" | "deploy";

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
}

export function planOf(seed: number, release: ReleaseName): Plan {
  const random = seededRandom(seed);
  const setup = chooseSetup(random, release);
  const kinds = chooseKinds(random, setup);
  if (setup.from !== undefined) {
    let at = random.whole(1, kinds.length >> 2);
    for (const kind of ["migrate", ...Array<StepKind>(setup.replicas).fill("deploy")] as const) {
      kinds.splice(at, 0, kind, "send");
      at += random.whole(2, 5);
    }
  }
  return { seed, release, setup, steps: stepsOf(kinds, random) };
}

/** A history of kills alone. One in ten hits PostgreSQL, and one in twenty NATS. */
export function killPlanOf(seed: number, release: ReleaseName, kills: number): Plan {
  const random = seededRandom(seed);
  const setup: Setup = { ...chooseSetup(random, release), protect: "ids", from: undefined };
  const kinds = Array.from({ length: kills }, (_, index): StepKind[] =>
    index % 10 === 4 ? ["kill-server", "decide"] : index % 20 === 9 ? ["kill-broker", "kill"] : ["kill"],
  );
  return { seed, release, setup, kills, steps: stepsOf(kinds.flat(), random) };
}

const stepsOf = (kinds: readonly StepKind[], random: Random): Step[] =>
  kinds.map((kind, index) => ({ number: index + 1, kind, seed: random.whole(0, 2 ** 31) }));

/** Each history has only some kinds of steps, so that those meet each other more often. */
function chooseKinds(random: Random, { forgets }: Setup): StepKind[] {
  const some = Object.entries(weights).filter(() => random.chance(0.5));
  const chosen = Object.fromEntries([["decide", 1], ["forget", forgets ? 4 : 0], ...some]) as Record<
    StepKind,
    number
  >;
  const kinds: StepKind[] = ["send"];
  for (let left = random.whole(6, 12); left > 0; left--) {
    kinds.push(weighted(random, chosen));
    if (random.chance(0.7)) kinds.push("send");
    if (random.chance(0.4)) kinds.push("settle");
  }
  return kinds;
}
