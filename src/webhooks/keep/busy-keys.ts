import type { Message } from "../../message/message.ts";

/** A key that gets no further request is never asked about, so the oldest are forgotten. Such a key only loses its order. */
const mostRemembered = 10_000;

/** The latest messages of a key that were stored. */
interface Backlog {
  isCommitted: boolean;
}

const namesOf = (messages: readonly Message[]): ReadonlyMap<string, Message> =>
  new Map(
    messages.flatMap((one) => (one.key === undefined ? [] : [[JSON.stringify([one.tenant, one.key]), one]])),
  );

/**
 * Keeps the webhooks of a key in the order in which this receiver got them. Once one is stored, the later ones are stored too, until a worker has
 * caught up. Otherwise they would overtake it, and under steady load the worker would never get the key.
 */
export class BusyKeys {
  readonly #isReady: (message: Message) => Promise<boolean>;
  /** The requests that wait in memory, in order. */
  readonly #waiting = new Map<string, Set<AbortController>>();
  readonly #backlogs = new Map<string, Backlog>();

  /** `isReady`: whether a stored message with the key of this one waits for a worker. */
  constructor(isReady: (message: Message) => Promise<boolean>) {
    this.#isReady = isReady;
  }

  /** Whether stored messages come before one of these. */
  async areBehind(messages: readonly Message[]): Promise<boolean> {
    if (this.#backlogs.size === 0) return false;
    for (const [name, message] of namesOf(messages)) {
      const backlog = this.#backlogs.get(name);
      if (backlog === undefined) continue;
      if (!backlog.isCommitted || (await this.#isReady(message))) return true;
      if ((this.#backlogs.get(name) ?? backlog) !== backlog) return true;
      this.#backlogs.delete(name);
    }
    return false;
  }

  /** Notes a request that waits in memory. `overdue` is aborted if an earlier one is stored. Returns the function that ends this. */
  wait(messages: readonly Message[], overdue: AbortController): () => void {
    const names = [...namesOf(messages).keys()];
    for (const name of names) this.#waiting.set(name, (this.#waiting.get(name) ?? new Set()).add(overdue));
    return () => {
      for (const name of names) {
        const line = this.#waiting.get(name)!;
        if (line.delete(overdue) && line.size === 0) this.#waiting.delete(name);
      }
    };
  }

  /** Notes that these messages are being stored. */
  async store<T>(messages: readonly Message[], storing: Promise<T>): Promise<T> {
    const backlog: Backlog = { isCommitted: false };
    for (const name of namesOf(messages).keys()) {
      this.#backlogs.delete(name);
      this.#backlogs.set(name, backlog);
      if (this.#backlogs.size > mostRemembered) this.#backlogs.delete(this.#backlogs.keys().next().value!);
      for (const later of this.#waiting.get(name) ?? []) later.abort();
    }
    return storing.finally(() => (backlog.isCommitted = true));
  }
}
