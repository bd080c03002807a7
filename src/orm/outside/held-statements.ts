/** Keeps the statements of a connection in order while one of them waits for its verdict. */
export class HeldStatements {
  /** Resolves when the last statement that waits has been sent or refused. */
  readonly #last = new WeakMap<object, Promise<void>>();

  has(connection: object): boolean {
    return this.#last.has(connection);
  }

  /**
   * Calls `send` after the verdict, and after the connection's earlier statements. Rejects if the verdict does. The verdict gets no
   * other listener, because that would hide who awaits it.
   */
  async send(connection: object, verdict: Promise<void> | undefined, send: () => unknown): Promise<unknown> {
    const before = this.#last.get(connection);
    const { promise: turn, resolve: pass } = Promise.withResolvers<void>();
    this.#last.set(connection, turn);
    try {
      try {
        await verdict;
      } finally {
        await before;
      }
      return send();
    } finally {
      if (this.#last.get(connection) === turn) this.#last.delete(connection);
      pass();
    }
  }
}
