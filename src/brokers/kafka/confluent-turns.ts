/**
 * Changes the assignment only between polls, so that all records of a poll belong to the same assignment. If records of the
 * old assignment arrived after the new one had started, the position would move past records that were not read.
 */
export class Turns {
  readonly #waiting: (() => void)[] = [];
  #polling = false;

  /** Polls, and handles the result before anything else happens. */
  async poll<Batch, Taken>(start: () => Promise<Batch>, take: (batch: Batch) => Taken): Promise<Taken> {
    this.#polling = true;
    try {
      return take(await start());
    } finally {
      this.#polling = false;
      for (const run of this.#waiting.splice(0)) run();
    }
  }

  /** Runs an action when no poll is running. Rejects if it throws. */
  between(action: () => void): Promise<void> {
    return new Promise((resolve) => {
      const run = (): void => resolve(Promise.try(action));
      if (this.#polling) this.#waiting.push(run);
      else run();
    });
  }
}
