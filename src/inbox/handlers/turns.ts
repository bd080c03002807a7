import { InboxError } from "../../errors.ts";

/**
 * Keeps the statements of handlers that run at the same time in order, as if one handler ran after another.
 * The server runs statements in the order they are sent. So the order holds until a handler sends a statement
 * after a later handler has sent one.
 */
export class Turns {
  #latest = 0;
  #failed: number | undefined;
  #broken = false;

  /** Called before a handler sends a statement. Returns false if it must not. */
  take(turn: number): boolean {
    if (turn < this.#latest) this.#broken = true;
    else this.#latest = turn;
    return !this.#broken;
  }

  /** Called when a statement of a handler failed. The first failure makes all later statements fail. */
  failed(turn: number): void {
    this.#failed ??= turn;
  }

  /** The handler whose statement failed first. */
  get atFault(): number | undefined {
    return this.#failed;
  }

  /** Whether a handler was refused a statement. The work must be rolled back, and run one handler after another. */
  get broken(): boolean {
    return this.#broken;
  }
}

/** Nothing is wrong with the messages. Their handlers must run one after another, or in transactions of their own. */
export class OutOfTurn extends InboxError {
  constructor() {
    super(
      "interrupted",
      "This handler runs again: it cannot share its transaction with the handlers beside it.",
    );
  }
}
