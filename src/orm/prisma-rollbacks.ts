// A rollback keeps its place among the calls of a transaction: it waits for earlier calls, and later calls wait for it.
// Prisma alone sends it at once. The remaining statements of an open call would then run after it, and be committed.
import { ignore } from "../errors.ts";

type Send = () => unknown;

/** Orders the calls and rollbacks of one of Prisma's transactions. Calls do not wait for each other, so Prisma can still batch them. */
export class RollbackOrder {
  readonly #open = new Set<Promise<unknown>>();
  /** The last rollback, until it has ended. Never rejects. */
  #rollback: Promise<void> | undefined;

  call(send: Send): Promise<unknown> {
    return this.#track(this.#rollback?.then(send) ?? Promise.resolve(send()));
  }

  rollBack(send: Send): Promise<unknown> {
    const answer = this.#track(this.idle().then(send));
    const ended: Promise<void> = answer.catch(ignore).then(() => {
      if (this.#rollback === ended) this.#rollback = undefined;
    });
    this.#rollback = ended;
    return answer;
  }

  /** Resolves when the calls and rollbacks so far have ended. */
  idle(): Promise<unknown> {
    return Promise.allSettled(this.#open);
  }

  #track(answer: Promise<unknown>): Promise<unknown> {
    const forget = (): void => void this.#open.delete(answer);
    this.#open.add(answer);
    answer.then(forget, forget);
    return answer;
  }
}
