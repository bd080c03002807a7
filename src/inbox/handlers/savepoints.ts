import { hasCode } from "../../errors.ts";
import type { SealedOutbox } from "./handler-outbox.ts";
import type { HandlerWrites, Write } from "./handler-writes.ts";
import type { SavepointCommand, SavepointUse } from "../../util/sql-text/transaction-control.ts";

/**
 * The savepoints of one handler, as the server has them. Effects are stored only when the handler has ended, so the server cannot undo
 * them with a savepoint. They are dropped here instead.
 */
export class Savepoints {
  readonly #outbox: SealedOutbox;
  readonly #writes: HandlerWrites;
  /** Innermost last. `asked`: how many effects the handler had asked for before it. */
  readonly #open: { readonly name: string; readonly asked: number; readonly made: Write }[] = [];
  /** How many texts that make a savepoint have no answer yet. */
  #coming = 0;
  /** How many effects the handler had asked for when a statement aborted the transaction. Later ones report that failure, and stay. */
  #abortedAt: number | undefined;

  constructor(outbox: SealedOutbox, writes: HandlerWrites) {
    this.#writes = writes;
    this.#outbox = outbox;
  }

  /**
   * Whether a text rolls back to a savepoint although the handler has none. A savepoint without an answer counts only for the first
   * handler of a transaction: an earlier one may have aborted it.
   */
  lacksOneFor(use: SavepointUse, isFirst: boolean): boolean {
    return (
      this.#open.length === 0 &&
      !(isFirst && this.#coming > 0) &&
      has(use, "rollback") &&
      !has(use, "savepoint")
    );
  }

  /** Call it when the server has answered a statement with an error. */
  aborted(): void {
    this.#abortedAt ??= this.#outbox.asked;
  }

  /** Call it when a text is sent. Call the returned function with the answer: without an argument, or with the error. */
  sent(use: SavepointUse): (error?: unknown) => void {
    const { asked } = this.#outbox;
    const makes = has(use, "savepoint") ? 1 : 0;
    this.#coming += makes;
    const sent = this.#writes.controls();
    noteInTask(use[0]!, sent);
    return (error) => {
      this.#coming -= makes;
      this.#writes.answered(sent);
      // In an aborted transaction, no statement ran.
      if (hasCode(error, "25P02")) return;
      for (const { command, name } of use) {
        // Of several statements in a text, a later one may have failed.
        if (command === "savepoint") this.#open.push({ name, asked, made: sent });
        else if (error === undefined) this.#leave(name, command === "rollback" ? sent : undefined, asked);
      }
    };
  }

  #leave(name: string, rollback: Write | undefined, asked: number): void {
    const undone = rollback !== undefined;
    const at = this.#open.findLastIndex((savepoint) => savepoint.name === name);
    // A savepoint that the handler has not made is older than all of its own, and than all of its effects.
    if (undone) this.#outbox.drop(this.#open[at]?.asked ?? 0, Math.min(asked, this.#abortedAt ?? asked));
    if (undone && at >= 0) this.#writes.rolledBack(rollback, this.#open[at]!.made, name);
    this.#abortedAt = undefined;
    this.#open.length = undone ? at + 1 : Math.max(at, 0);
  }
}

/** The first savepoint of a nested transaction is its own, and a rollback to it undoes that transaction. */
function noteInTask({ command, name }: SavepointCommand, { task, sentAt }: Write): void {
  if (task?.isOpen !== true) return;
  if (command === "savepoint") task.savepoint ??= name;
  if (command !== "rollback" || name !== task.savepoint) return;
  task.rolledBackAt = task.isInCallback ? sentAt : undefined;
  task.on("undo");
}

const has = (use: SavepointUse, wanted: SavepointCommand["command"]): boolean =>
  use.some(({ command }) => command === wanted);
