import { show } from "../../turns/report.ts";
import type { Way } from "../job.ts";
import type { Service } from "../service.ts";
import type { Plan } from "../start-service.ts";

export interface Sizes {
  /** A factor for all backlogs and measured times. */
  readonly scale: number;
  /** The numbers of keys for `drain`. */
  readonly keys: readonly number[];
  /** The number of turns for `quick`. */
  readonly turns: number;
}

/** One line of a table: its figures, by the heads of their columns. */
export type Line = Readonly<Record<string, string>>;

/** One kind of measurement. It has a cell for each way, number of replicas and side. */
export interface Row {
  readonly title: string;
  readonly ways: readonly Way[];
  /** How many of the places of `--parallel` each replica takes. */
  readonly weight: number;
  measure(plan: Plan, sizes: Sizes): Promise<Line[]>;
}

/** Returns the column with the peak memory of each replica. */
export const memoryOf = ({ megabytes }: Service): Line => ({
  "peak MB": megabytes.map((each) => show(each)).join(", "),
});
