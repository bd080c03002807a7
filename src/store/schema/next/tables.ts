import type { Step } from "../step.ts";

/** The changes of tables, indexes and views since the last release, in their order. Make each with `step`. */
export const tableSteps = (): readonly Step[] => [];
