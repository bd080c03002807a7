import type { StoredWebhook } from "../../store/queue/webhook-state.ts";
import type { Processed } from "../../message/outcome.ts";
import type { Round, RunFailure, Step, Verdict } from "./round.ts";

/** A step of a round, while lanes work on it. */
export interface RunningStep extends Step {
  readonly round: Round;
  /** The position of the webhook that has failed. The later ones do not run. */
  failedAt?: bigint;
}

/**
 * How a run has ended. `settled`: the webhook has had its attempt. `open`: it needs another run. `interrupted`: something else was in the way,
 * such as a pause or a lock, so its round ends.
 */
export type RunEnd = "settled" | "open" | "interrupted";

/** One run of a stored webhook. It tells its round what has happened in the lane. */
export class LineRun {
  readonly step: RunningStep;
  readonly #webhook: StoredWebhook;
  readonly #onEnd: (end: RunEnd) => void;
  #end: RunEnd = "interrupted";

  constructor(step: RunningStep, webhook: StoredWebhook, onEnd: (end: RunEnd) => void) {
    this.step = step;
    this.#webhook = webhook;
    this.#onEnd = onEnd;
  }

  /** Returns false if the webhook must not run now. */
  begin(): boolean {
    const { round, failedAt } = this.step;
    if (failedAt !== undefined && failedAt < this.#webhook.position) {
      this.#end = "open";
      return false;
    }
    round.begin();
    return true;
  }

  /**
   * Whether a result of its handler neither uses an attempt nor is final. The webhook has run ahead of one that has failed, so it may only
   * lack what that one brings, such as a row.
   */
  excuses(result: "failure" | "ignored"): boolean {
    return result === "ignored" ? this.step.isTrial : this.step.isExcused;
  }

  /** Its trial has worked, and is rolled back. */
  worked(): void {
    this.step.round.worked(this.#webhook);
    this.#end = "open";
  }

  /** Decides what its failure means. */
  judge(failure: RunFailure): Verdict {
    this.step.failedAt = this.#webhook.position;
    return this.step.round.judge(this.#webhook, this.step, failure);
  }

  /** The verdict is carried out. */
  failed(verdict: Verdict, dueInMs: number = this.#webhook.dueInMs): void {
    this.step.round.failed(this.#webhook, verdict, dueInMs);
    this.#end = "settled";
  }

  /** Its lane is done with it, whatever became of it. */
  done(processed: Processed | undefined): void {
    const hasLeft = processed?.settle === "ack" && processed.outcome !== "stored";
    if (hasLeft) this.step.round.left(this.#webhook, processed.outcome === "applied");
    this.#onEnd(hasLeft ? "settled" : this.#end);
  }
}
