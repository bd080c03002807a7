import type { Item } from "../item.ts";
import type { Delivery } from "../source.ts";

/**
 * Estimates how many more messages a run can begin soon, so that it leaves the rest of a backlog to other processes: `least`, plus as many
 * as it has settled lately. With a fast handler, that doubles with each round trip. The messages of one key count as one, because they
 * need one lane. So a slow key does not keep the other lanes from getting work.
 */
export class Appetite {
  readonly #least: number;
  readonly #periodMs: number;
  readonly #now: () => number;
  readonly #keyOf = new Map<Delivery, string>();
  readonly #ofKey = new Map<string, number>();
  /** How many messages were settled in the current period, and in the one before it. */
  #current = 0;
  #before = 0;
  #period = 0;

  /** `periodMs`: how long "soon" is. `now`: a monotonic clock, in milliseconds. */
  constructor(least: number, periodMs: number, now: () => number = () => performance.now()) {
    this.#least = least;
    this.#periodMs = periodMs;
    this.#now = now;
  }

  /** Notes the key of a delivery that is taken in hand. */
  taken(delivery: Delivery, { order }: Pick<Item, "order">): void {
    if (order === undefined) return;
    this.#keyOf.set(delivery, order);
    this.#ofKey.set(order, (this.#ofKey.get(order) ?? 0) + 1);
  }

  /** Notes that a delivery has left. One that goes back to the broker says nothing about the handler's speed. */
  settled(delivery: Delivery, isDone: boolean): void {
    this.#turn();
    if (isDone) this.#current++;
    const key = this.#keyOf.get(delivery);
    if (key === undefined) return;
    this.#keyOf.delete(delivery);
    const left = this.#ofKey.get(key)! - 1;
    if (left === 0) this.#ofKey.delete(key);
    else this.#ofKey.set(key, left);
  }

  /** How many more to take, with so many in hand. Negative if there are too many. */
  room(inHand: number): number {
    this.#turn();
    const lines = inHand - this.#keyOf.size + this.#ofKey.size;
    return this.#least + Math.max(this.#current, this.#before) - lines;
  }

  #turn(): void {
    const period = Math.floor(this.#now() / this.#periodMs);
    if (period === this.#period) return;
    this.#before = period === this.#period + 1 ? this.#current : 0;
    this.#current = 0;
    this.#period = period;
  }
}
