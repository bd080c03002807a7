import { getHeapStatistics } from "node:v8";
import { isRejected, type Received } from "../../message/message.ts";

/** What a waiting request takes besides its body, which may be held as bytes and as parsed JSON. */
const requestBytes = 24 * 1024;
/** A short burst may exceed the limit, because its requests soon free their memory. */
const longestMs = 5_000;

interface Held {
  readonly at: number;
  readonly bytes: number;
  readonly route: object;
  /** Whether it came while the limit was reached, and so takes a part of the reserve. */
  readonly isReserved: boolean;
  holders: number;
}

const bytesOf = (one: Received): number =>
  requestBytes + 2 * (isRejected(one) ? 0 : (one.bytes?.byteLength ?? 0));

/**
 * Counts the memory of the webhooks that are neither applied nor stored yet. One slow route can fill the limit, so half as much again is in
 * reserve for the routes that hold little.
 */
export class HeldWebhooks {
  readonly #mostBytes: number;
  /** Oldest first. It must not refer to the webhooks, for the reason that `Roster` gives. */
  readonly #held = new Set<Held>();
  readonly #heldAs = new WeakMap<Received, Held>();
  readonly #bytesOfRoutes = new WeakMap<object, number>();
  #bytes = 0;
  #reservedBytes = 0;

  constructor(mostBytes: number) {
    this.#mostBytes = mostBytes;
  }

  /** Whether new requests must fit into the reserve. */
  get isFull(): boolean {
    return (
      this.#bytes >= this.#mostBytes && performance.now() - this.#held.values().next().value!.at >= longestMs
    );
  }

  /**
   * Whether a request must be refused. A route may hold half of what is left of the reserve. So further slow routes leave room for the next
   * one, and no number of routes can exceed the reserve.
   */
  refuses(all: readonly Received[], route: object): boolean {
    if (!this.isFull) return false;
    const wanted = all.reduce((sum, one) => sum + bytesOf(one), this.#bytesOfRoutes.get(route) ?? 0);
    return 2 * wanted > this.#mostBytes / 2 - this.#reservedBytes;
  }

  /** Counts the webhooks of a request until the returned function is called. One that has several holders counts once, for the first one's route. */
  hold(all: readonly Received[], route: object = this): () => void {
    for (const one of all) {
      let held = this.#heldAs.get(one);
      if (held === undefined || held.holders === 0) {
        held = { at: performance.now(), bytes: bytesOf(one), route, isReserved: this.isFull, holders: 0 };
        this.#heldAs.set(one, held);
        this.#held.add(held);
        this.#count(held, held.bytes);
      }
      held.holders++;
    }
    return () => all.forEach((one) => this.#leave(one));
  }

  #leave(one: Received): void {
    const held = this.#heldAs.get(one)!;
    if (--held.holders > 0) return;
    this.#held.delete(held);
    this.#count(held, -held.bytes);
  }

  #count({ route, isReserved }: Held, bytes: number): void {
    this.#bytes += bytes;
    if (isReserved) this.#reservedBytes += bytes;
    this.#bytesOfRoutes.set(route, (this.#bytesOfRoutes.get(route) ?? 0) + bytes);
  }
}

/**
 * All routes of a process share its memory.
 *
 * The limit is 256 MiB, or a quarter of Node's heap limit if that is less. A webhook counts as twice its body plus 24 KiB,
 * so about 9,000 of 2 KiB fit. Beyond that, once the oldest has waited five seconds, the routes that hold much respond
 * with 503 at once. Such a webhook is logged as "could not be stored", and counted as `database-unavailable`.
 */
export const heldWebhooks: HeldWebhooks = new HeldWebhooks(
  Math.min(256 * 1024 * 1024, getHeapStatistics().heap_size_limit / 4),
);
