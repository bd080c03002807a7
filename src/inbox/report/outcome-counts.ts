import type { Outcome } from "../../message/outcome.ts";

/** How many messages had each outcome. */
export type OutcomeCounts = Readonly<Record<Outcome, number>>;

/** Counts outcomes, and measures the time since the last one. */
export class OutcomeCounter {
  readonly #counts: Record<Outcome, number> = {
    applied: 0,
    duplicate: 0,
    superseded: 0,
    stored: 0,
    conflict: 0,
    rejected: 0,
    late: 0,
    busy: 0,
    failed: 0,
  };
  #lastAt = performance.now();

  add(outcome: Outcome): void {
    this.#counts[outcome]++;
    this.touch(outcome);
  }

  addAll(counts: OutcomeCounts): void {
    for (const outcome of Object.keys(counts) as Outcome[]) this.#counts[outcome] += counts[outcome];
  }

  /** Notes progress without counting. A message that only met the locks of others is not progress. */
  touch(outcome: Outcome): void {
    if (outcome !== "busy") this.#lastAt = performance.now();
  }

  counts(): OutcomeCounts {
    return { ...this.#counts };
  }

  /** Milliseconds since the last outcome, or since the start. */
  idleMs(): number {
    return performance.now() - this.#lastAt;
  }
}
