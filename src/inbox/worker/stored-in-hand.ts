import { lineOf, type TakenMessage } from "../../store/queue/take.ts";

interface Entry {
  readonly key: string;
  readonly bytes: number;
}

/** Names a message under one lease. After a lost lease, a worker may have the same message twice. */
export type Taking = Pick<TakenMessage, "position" | "lease">;

const nameOf = ({ position, lease }: Taking): string => `${position} ${lease.token}`;

/** Counts the messages that a worker has taken from the waiting queue, and is not done with. */
export class StoredInHand {
  readonly #entries = new Map<string, Entry>();
  readonly #ofKey = new Map<string, number>();
  #bytes = 0;

  get size(): number {
    return this.#entries.size;
  }

  /** The size of their payloads. */
  get bytes(): number {
    return this.#bytes;
  }

  /** How many lanes they can keep busy: one for each key, and one for each message without a key. */
  get lanes(): number {
    return this.#ofKey.size;
  }

  add(taken: TakenMessage): void {
    const entry = { key: lineOf(taken), bytes: taken.payload?.byteLength ?? 0 };
    this.#entries.set(nameOf(taken), entry);
    this.#count(entry, 1);
  }

  remove(taken: Taking): void {
    const name = nameOf(taken);
    const entry = this.#entries.get(name);
    this.#entries.delete(name);
    if (entry !== undefined) this.#count(entry, -1);
  }

  #count({ key, bytes }: Entry, change: 1 | -1): void {
    this.#bytes += change * bytes;
    const count = (this.#ofKey.get(key) ?? 0) + change;
    if (count === 0) this.#ofKey.delete(key);
    else this.#ofKey.set(key, count);
  }
}
