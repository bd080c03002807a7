import type { Outcome } from "../../message/outcome.ts";
import type { RunStats } from "../../inbox/run/run.ts";
import { counted, countsOf } from "./table.ts";

/** What `inbox run` prints at its end, in this order. */
export interface RunSummary {
  readonly deliveries: number;
  readonly applied: number;
  readonly duplicates: number;
  /** Messages that came after a newer version. */
  readonly superseded: number;
  /** Deliveries of messages that were stored before. */
  readonly stored: number;
  /** Messages that this run stored: they wait for another attempt, or for an earlier message. */
  readonly waiting: number;
  readonly conflicts: number;
  readonly rejected: number;
  readonly late: number;
  /** Attempts that are repeated. */
  readonly busy: number;
  readonly failed: number;
  readonly durationMs: number;
  /** Deliveries per second, without those that were returned at the end. */
  readonly rate: number;
}

export function summaryOf({ deliveries, outcomes, pending, durationMs }: RunStats): RunSummary {
  const handled = Object.values(outcomes).reduce((sum, count) => sum + count, 0);
  const both = (outcome: Outcome): number => outcomes[outcome] + pending.outcomes[outcome];
  const { applied, duplicate, superseded, conflict, rejected, late } = pending.outcomes;
  const finished = applied + duplicate + superseded + conflict + rejected + late;
  return {
    deliveries,
    applied: both("applied"),
    duplicates: both("duplicate"),
    superseded: both("superseded"),
    stored: outcomes.stored - pending.stored,
    // What an earlier run had stored may be among what was finished.
    waiting: Math.max(0, pending.stored - finished),
    conflicts: both("conflict"),
    rejected: both("rejected"),
    late: both("late"),
    busy: both("busy"),
    failed: both("failed"),
    durationMs: Math.round(durationMs),
    rate: durationMs === 0 ? 0 : Math.round((handled * 1_000) / durationMs),
  };
}

/** How many messages this run put into quarantine. */
export const quarantined = (summary: RunSummary): number =>
  summary.conflicts + summary.rejected + summary.late;

/** One line for people. Zeros are left out if they say nothing. */
export function summaryLine(summary: RunSummary): string {
  const { applied, duplicates, superseded, stored, waiting, conflicts, rejected, late, busy, failed, rate } =
    summary;
  const parts = [
    counted(summary.deliveries, "delivery", "deliveries"),
    `${applied.toLocaleString("en-US")} applied`,
    counted(duplicates, "duplicate", "duplicates"),
    countsOf({ superseded, stored, waiting, rejected, late, busy, failed }),
    conflicts === 0 ? "" : counted(conflicts, "conflict", "conflicts"),
  ];
  return `${parts.filter((part) => part !== "").join(", ")}${rate === 0 ? "" : `; ${rate.toLocaleString("en-US")} a second`}`;
}
