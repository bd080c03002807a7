import { blameOf } from "../failure/blame.ts";
import { classifyError } from "../failure/classify-error.ts";
import { OutOfTurn } from "../handlers/turns.ts";
import type { LaneContext } from "../lane-context.ts";
import type { KeyTurn } from "./key-turn.ts";

/**
 * Keeps the place of a call's message while its transaction begins again, as after a deadlock. Otherwise the later calls with its key
 * would be applied first, and no caller would see a failure. A lane needs none, because it has a line for each key.
 */
export class KeptTurn {
  #next: KeyTurn | undefined;

  /** Called after a rollback, before the turn ends. */
  keepAfter(context: LaneContext, turn: KeyTurn | undefined, error: unknown): void {
    const { failure } = blameOf(error);
    if (failure instanceof OutOfTurn || classifyError(failure) === "conflict")
      this.#next = turn?.successor(context);
  }

  /** Returns the turn for the next transaction, which must end it. */
  take(): KeyTurn | undefined {
    const next = this.#next;
    this.#next = undefined;
    return next;
  }
}
