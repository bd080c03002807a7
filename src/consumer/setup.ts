/** What the functions of a definition get when the consumer opens. */
export interface Setup {
  /** The database's URL: `DATABASE_URL`, or the URL that a command or a test has chosen. */
  readonly url: string | undefined;
  /** Calls a function when the consumer closes, such as one that ends a connection. The last one to be added is called first. */
  readonly onClose: (close: () => unknown) => void;
}

/** Collects what an open consumer must close. */
export class Closers {
  readonly #closers: (() => unknown)[] = [];

  readonly add = (close: () => unknown): void => void this.#closers.push(close);

  /** Calls all of them, and then rejects with the first error. */
  async close(): Promise<void> {
    const errors: unknown[] = [];
    for (const close of this.#closers.splice(0).reverse())
      await Promise.resolve()
        .then(close)
        .catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }
}

/** Calls `make` at the first use, and keeps its result. After a failure, the next use calls it again. */
export function atFirstUse<Value>(make: () => Promise<Value>): () => Promise<Value> {
  let made: Promise<Value> | undefined;
  return () =>
    (made ??= make().catch((error: unknown) => {
      made = undefined;
      throw error;
    }));
}
