import type { ReplayPlanOptions } from "./plan-replay.ts";

/** What a consumer states about its replay. */
export type ReplayBasis = Pick<ReplayPlanOptions, "home" | "allowDoubts" | "allowMissingSchema">;
