// A rollback keeps its place among the calls of a transaction: it waits for earlier calls, and later calls wait for it.
// Prisma alone sends it at once. The remaining statements of an open call would then run after it, and be committed.
import { ignore } from "../../errors.ts";
import { within } from "../../util/within.ts";

type Send = () => unknown;

/** How long a rollback lets open calls go on before it aborts them. */
const lastCallsMs = 100;

/** Orders the calls and rollbacks of one of Prisma's transactions. Calls do not wait for each other, so Prisma can still batch them. */
export class RollbackOrder {
  readonly #abort: () => Promise<unknown>;
  readonly #open = new Set<Promise<unknown>>();
  /** The last savepoint or rollback, until it has ended. Never rejects. */
  #last: Promise<void> | undefined;

  /** `abort` sends a statement that fails, so that PostgreSQL refuses all others until the rollback. */
  constructor(abort: () => Promise<unknown>) {
    this.#abort = abort;
  }

  call(send: Send): Promise<unknown> {
    return this.#track(this.#last?.then(send) ?? Promise.resolve(send()));
  }

  /** In a batch, all answers come at once. The inbox could then not tell which calls lie inside the savepoint. */
  savepoint(send: Send): Promise<unknown> {
    return this.#alone(Promise.allSettled(this.#open), send);
  }

  rollBack(send: Send): Promise<unknown> {
    return this.#alone(this.#endOpenCalls(), send);
  }

  #alone(earlier: Promise<unknown>, send: Send): Promise<unknown> {
    const answer = this.#track(earlier.then(send));
    const ended: Promise<void> = answer.catch(ignore).then(() => {
      if (this.#last === ended) this.#last = undefined;
    });
    this.#last = ended;
    return answer;
  }

  async #endOpenCalls(): Promise<void> {
    const ended = Promise.allSettled(this.#open);
    if (!(await within(ended, lastCallsMs))) await this.#abort().catch(ignore);
    await ended;
  }

  #track(answer: Promise<unknown>): Promise<unknown> {
    const forget = (): void => void this.#open.delete(answer);
    this.#open.add(answer);
    answer.then(forget, forget);
    return answer;
  }
}
