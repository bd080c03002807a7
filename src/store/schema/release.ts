import { version } from "../version.ts";
import { functionSteps } from "./next/functions.ts";
import { tableSteps } from "./next/tables.ts";
import { releasedSteps } from "./released/steps.ts";
import type { Step } from "./step.ts";

export type { Step };

/** A release of this package, and the steps it knows. The version of a schema is the number of its steps. */
export interface Release {
  readonly version: string;
  readonly steps: readonly Step[];
}

const allSteps = (): readonly Step[] => [...releasedSteps(), ...tableSteps(), ...functionSteps()];

/** This release. The mark lets bundlers leave the steps out of programs that never migrate. */
export const thisRelease: Release = { version, steps: /* @__PURE__ */ allSteps() };
