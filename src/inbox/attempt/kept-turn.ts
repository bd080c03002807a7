import { causes, codeOf } from "../../errors.ts";
import { blameOf } from "../failure/blame.ts";
import { OutOfTurn } from "../handlers/turns.ts";
import type { LaneContext } from "../lane-context.ts";
import type { KeyTurn } from "./key-turn.ts";

/** A serialization failure and a deadlock. Not a lock timeout: the holder of that lock may be waiting for a call with this key. */
const lostRaces = new Set(["40001", "40P01"]);

/**
 * Keeps the place of a call's message while its transaction begins again, as after a deadlock. Otherwise the later calls with its key
 * would be applied first, and no caller would see a failure. A lane needs none, because it has a line for each key.
 */
export class KeptTurn {
  #next: KeyTurn | undefined;

  /** Called after a rollback, before the turn ends. */
  keepAfter(context: LaneContext, turn: KeyTurn | undefined, error: unknown): void {
    const { failure } = blameOf(error);
    if (failure instanceof OutOfTurn || [...causes(failure)].some((link) => lostRaces.has(codeOf(link))))
      this.#next = turn?.successor(context);
  }

  /** Returns the turn for the next transaction, which must end it. */
  take(): KeyTurn | undefined {
    const next = this.#next;
    this.#next = undefined;
    return next;
  }
}
