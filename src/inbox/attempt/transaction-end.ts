/** Tells those who wait how a transaction has ended. A commit whose result is unknown counts as a rollback. */
export class TransactionEnd {
  #outcome: "committed" | "rolled-back" | undefined;
  #listeners: (() => void)[] | undefined;
  /** Set when a handler's time is up. No commit is sent after that, because a cancel may be on its way. */
  timeout: Error | undefined;

  /** `undefined` while the transaction is open. */
  get outcome(): "committed" | "rolled-back" | undefined {
    return this.#outcome;
  }

  /** Calls the listener at the end, or now if that is past. */
  onEnd(listener: () => void): void {
    if (this.#outcome === undefined) (this.#listeners ??= []).push(listener);
    else listener();
  }

  /** Only the first call counts. */
  settle(outcome: "committed" | "rolled-back"): void {
    if (this.#outcome !== undefined) return;
    this.#outcome = outcome;
    for (const listener of this.#listeners?.splice(0) ?? []) listener();
  }
}
