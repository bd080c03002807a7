import { ignore } from "../../errors.ts";
import { stuckAfterMs } from "../../store/stuck/stuck.ts";
import { within } from "../../util/within.ts";

/** What a run has at one moment. */
export interface Workload {
  /** Deliveries of the source. */
  readonly inHand: number;
  /** Messages from the waiting queue that are in hand. */
  readonly pending: number;
  /** How many deliveries it has settled since its start. */
  readonly settled: number;
  /** Messages at the broker. `undefined` if it does not tell. */
  readonly lag: number | undefined;
  readonly isPaused: boolean;
  /** Milliseconds since a message had its outcome. */
  readonly idleMs: number;
}

/** A health check must not hang on a busy pool. */
const answerMs = 1_000;

/** How often a run or a worker must look at its work, in milliseconds. */
export const lookEveryMs = (stalledAfterMs = stuckAfterMs): number =>
  Math.min(stuckAfterMs, Math.max(250, stalledAfterMs / 3));

/** Decides whether messages have waited for a run for too long. They wait from their arrival, however long the run was idle before. */
export class StallWatch {
  readonly #afterMs: number;
  readonly #othersWork: (() => Promise<boolean>) | undefined;
  /** When nothing was last seen waiting for this run. */
  #freeAt = performance.now();

  /** `othersWork`: for a queue that all processes read. Its lag includes their backlog, and with NATS also what they have in hand. */
  constructor(afterMs: number | undefined, othersWork: (() => Promise<boolean>) | undefined) {
    this.#afterMs = afterMs ?? stuckAfterMs;
    this.#othersWork = othersWork;
  }

  /** Call it regularly. Resolves with whether the run is working on the source's messages. Never rejects. */
  async look({ inHand, pending, settled, lag = 0, isPaused, idleMs }: Workload): Promise<boolean> {
    const at = performance.now();
    // A run that settles messages itself need not ask the database about the others.
    const isQuiet = Math.min(idleMs, at - this.#freeAt) >= this.#afterMs / 4;
    if (isPaused || (inHand + pending === 0 && (lag === 0 || (isQuiet && (await this.#isServed())))))
      this.#freeAt = Math.max(this.#freeAt, at);
    return inHand > 0 || (settled > 0 && idleMs < this.#afterMs);
  }

  /** Whether messages have waited at every look of the last `afterMs`. */
  get isOverdue(): boolean {
    return performance.now() - this.#freeAt >= this.#afterMs;
  }

  async #isServed(): Promise<boolean> {
    let isServed = false;
    const asked = this.#othersWork?.().then((answer) => (isServed = answer), ignore);
    if (asked !== undefined) await within(asked, answerMs);
    return isServed;
  }
}
