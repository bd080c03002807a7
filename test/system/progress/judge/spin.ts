import type { Books } from "./books.ts";
import { tickMs } from "./waits.ts";

const windowMs = 2_000;
const transactionsPerCall = 8;
/** What a replica may ask while it has nothing to do, or waits for a limit. A loop without any wait reaches 250. */
const transactionsPerSecond = 120;

/** Finds a replica that begins many transactions for few calls. */
export class Spin {
  readonly #books: Books;
  /** For each tick, how many transactions each replica had begun. */
  readonly #counts: (readonly number[])[] = [];

  constructor(books: Books) {
    this.#books = books;
  }

  /** Call it every `tickMs`. */
  tick(counts: readonly number[]): void {
    const { calls, time, faults, scenario } = this.#books;
    const { idlePerSecond = transactionsPerSecond } = scenario;
    this.#counts.push(counts);
    const before = this.#counts.at(-1 - windowMs / tickMs);
    if (before === undefined || faults.has("spin")) return;
    for (const [replica, count] of counts.entries()) {
      const transactions = count - before[replica]!;
      const own = calls.filter((call) => call.replica === replica && call.endedAt > time - windowMs).length;
      if (transactions <= transactionsPerCall * own + (idlePerSecond * windowMs) / 1_000) continue;
      const text = `replica ${replica} began ${transactions} transactions for ${own} calls in the ${windowMs} ms before ${time}`;
      this.#books.fault("spin", text);
    }
  }
}
