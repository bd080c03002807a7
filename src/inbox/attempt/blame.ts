import { readable } from "../../errors.ts";
import type { Item } from "../item.ts";

/** Why a transaction could not commit, and which message was the reason if that is known. */
export class Blame extends Error {
  /** An error, or the handler's `retryIn` or `quarantine`. */
  readonly failure: unknown;
  readonly item: Item | undefined;

  constructor(failure: unknown, item: Item | undefined) {
    super("The work cannot be committed.", { cause: failure });
    this.failure = readable(failure);
    this.item = item;
  }
}

export const blameOf = (error: unknown): Blame =>
  readable(error) instanceof Blame ? (error as Blame) : new Blame(error, undefined);
