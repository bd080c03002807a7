import { longestTimerMs } from "../util/back-off.ts";

/** Keeps entries in memory until their delay is over, for brokers that cannot delay a redelivery themselves. */
export class DelayedEntries<Entry> {
  readonly #due: (entry: Entry) => void;
  readonly #sizeOf: (entry: Entry) => number;
  readonly #timers = new Map<Entry, NodeJS.Timeout>();
  #bytes = 0;

  /** `due` is called with each entry whose delay is over. `sizeOf` returns how much memory an entry takes, for `bytes`. */
  constructor(due: (entry: Entry) => void, sizeOf: (entry: Entry) => number = () => 0) {
    this.#due = due;
    this.#sizeOf = sizeOf;
  }

  get count(): number {
    return this.#timers.size;
  }

  get bytes(): number {
    return this.#bytes;
  }

  add(entry: Entry, afterMs: number): void {
    const fire = (): void => {
      this.#forget(entry);
      this.#due(entry);
    };
    this.#timers.set(entry, setTimeout(fire, Math.min(afterMs, longestTimerMs)));
    this.#bytes += this.#sizeOf(entry);
  }

  /** Removes the entries that match, by default all of them, and returns them. */
  remove(matches: (entry: Entry) => boolean = () => true): Entry[] {
    const removed = [...this.#timers.keys()].filter(matches);
    for (const entry of removed) this.#forget(entry);
    return removed;
  }

  #forget(entry: Entry): void {
    clearTimeout(this.#timers.get(entry));
    this.#timers.delete(entry);
    this.#bytes -= this.#sizeOf(entry);
  }
}
