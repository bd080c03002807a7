import { getHeapStatistics } from "node:v8";
import { isRejected, type Received } from "../../message/message.ts";

/** What a waiting request takes besides its body, which may be held as bytes and as parsed JSON. */
const requestBytes = 24 * 1024;
/** A short burst may exceed the limit, because its requests soon free their memory. */
const longestMs = 5_000;

interface Held {
  readonly at: number;
  readonly bytes: number;
  holders: number;
}

/** Counts the memory of the webhooks that are neither applied nor stored yet. */
export class HeldWebhooks {
  readonly #mostBytes: number;
  readonly #now: () => number;
  /** Oldest first. */
  readonly #held = new Map<Received, Held>();
  #bytes = 0;

  constructor(mostBytes: number, now = (): number => performance.now()) {
    this.#mostBytes = mostBytes;
    this.#now = now;
  }

  /** Whether new requests must be refused. */
  get isFull(): boolean {
    return this.#bytes >= this.#mostBytes && this.#now() - this.#held.values().next().value!.at >= longestMs;
  }

  /** Counts the webhooks of a request until the returned function is called. One that has several holders counts once. */
  hold(all: readonly Received[]): () => void {
    for (const one of all) {
      let held = this.#held.get(one);
      if (held === undefined) {
        const bodyBytes = isRejected(one) ? 0 : (one.bytes?.byteLength ?? 0);
        held = { at: this.#now(), bytes: requestBytes + 2 * bodyBytes, holders: 0 };
        this.#held.set(one, held);
        this.#bytes += held.bytes;
      }
      held.holders++;
    }
    return () => all.forEach((one) => this.#leave(one));
  }

  #leave(one: Received): void {
    const held = this.#held.get(one)!;
    if (--held.holders > 0) return;
    this.#held.delete(one);
    this.#bytes -= held.bytes;
  }
}

/** All routes of a process share its memory. */
export const heldWebhooks: HeldWebhooks = new HeldWebhooks(
  Math.min(256 * 1024 * 1024, getHeapStatistics().heap_size_limit / 4),
);
