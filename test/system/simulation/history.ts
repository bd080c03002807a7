import { seededRandom, type Random } from "../../../examples/demo/random.ts";
import type { ReleaseName } from "./release.ts";
import { chooseSetup, weighted, type Setup } from "./setup.ts";

/** How often each kind of step comes, if a history has it at all. world/steps.ts says what they do. */
const weights = {
  kill: 4,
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
} as const;

export type StepKind = keyof typeof weights | "send" | "settle" | "migrate" | "deploy";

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
}

export function planOf(seed: number, release: ReleaseName): Plan {
  const random = seededRandom(seed);
  const setup = chooseSetup(random, release);
  const kinds = chooseKinds(random);
  if (setup.from !== undefined) {
    let at = random.whole(1, kinds.length >> 2);
    for (const kind of ["migrate", ...Array<StepKind>(setup.replicas).fill("deploy")] as const) {
      kinds.splice(at, 0, kind, "send");
      at += random.whole(2, 5);
    }
  }
  const steps = kinds.map((kind, index) => ({ number: index + 1, kind, seed: random.whole(0, 2 ** 31) }));
  return { seed, release, setup, steps };
}

/** Each history has only some kinds of steps, so that those meet each other more often. */
function chooseKinds(random: Random): StepKind[] {
  const some = Object.entries(weights).filter(() => random.chance(0.5));
  const chosen = Object.fromEntries([["decide", 1], ...some]) as Record<StepKind, number>;
  const kinds: StepKind[] = ["send"];
  for (let left = random.whole(6, 12); left > 0; left--) {
    kinds.push(weighted(random, chosen));
    if (random.chance(0.7)) kinds.push("send");
    if (random.chance(0.4)) kinds.push("settle");
  }
  return kinds;
}
