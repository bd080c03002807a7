import { hasCode } from "../../errors.ts";
import type { SealedOutbox } from "./handler-outbox.ts";
import type { SavepointUse } from "./transaction-control.ts";

/**
 * The savepoints of one handler, as the server has them. Effects are stored only when the handler has ended, so the server cannot undo
 * them with a savepoint. They are dropped here instead.
 */
export class Savepoints {
  readonly #outbox: SealedOutbox;
  /** Innermost last. `asked`: how many effects the handler had asked for before it. */
  readonly #open: { readonly name: string; readonly asked: number }[] = [];

  constructor(outbox: SealedOutbox) {
    this.#outbox = outbox;
  }

  /** Whether a text rolls back to a savepoint although the handler has none. */
  lacksOneFor(use: SavepointUse): boolean {
    return (
      this.#open.length === 0 &&
      use.some(({ command }) => command === "rollback") &&
      !use.some(({ command }) => command === "savepoint")
    );
  }

  /** Call it when a text is sent. Call the returned function with the answer: without an argument, or with the error. */
  sent(use: SavepointUse): (error?: unknown) => void {
    const { asked } = this.#outbox;
    return (error) => {
      // In an aborted transaction, no statement ran.
      if (hasCode(error, "25P02")) return;
      for (const { command, name } of use) {
        // Of several statements in a text, a later one may have failed.
        if (command === "savepoint") this.#open.push({ name, asked });
        else if (error === undefined) this.#leave(name, command === "rollback", asked);
      }
    };
  }

  #leave(name: string, undone: boolean, asked: number): void {
    const at = this.#open.findLastIndex((savepoint) => savepoint.name === name);
    // A savepoint that the handler has not made is older than all of its own, and than all of its effects.
    if (undone) this.#outbox.drop(this.#open[at]?.asked ?? 0, asked);
    this.#open.length = undone ? at + 1 : Math.max(at, 0);
  }
}
