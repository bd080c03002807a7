import { usualPace, type Pace } from "../../inbox/maintenance/effort.ts";
import { tuned } from "../../util/tuning.ts";
import { adapt, whole, type OptionsOf } from "../old-options.ts";

const rules = {
  everyMs: whole(100, 86_400_000),
  skewMs: whole(0, 31_536_000_000),
  batchMs: whole(1, 60_000, "partMs"),
  dutyPercent: whole(1, 100, "busyPercent"),
  lockTimeoutMs: whole(1, 60_000),
  leaseMs: whole(100, 3_600_000),
};

/** How a cleanup shares the database. */
export type PaceOptions = OptionsOf<typeof rules>;

/** Checks them. Throws `invalid-option`. */
export const paceOf = (options: PaceOptions): Pace => tuned(adapt(options, rules), usualPace);
