import type { Delivery } from "../source.ts";

/** How much a run takes in hand. */
export interface HandSize {
  readonly deliveries: number;
  /** Payload bytes. One larger message is taken alone. */
  readonly bytes: number;
}

/**
 * The deliveries that a run has taken and not settled. Their number and size are limited, so a slow handler
 * slows the source down.
 */
export class InHand {
  readonly most: HandSize;
  readonly #stopping: AbortSignal;
  /** Each with its number, in the order they came. */
  readonly #open = new Map<Delivery, number>();
  #taken = 0;
  #bytes = 0;
  #waiting: (() => void)[] = [];

  constructor(most: HandSize, stopping: AbortSignal) {
    this.most = most;
    this.#stopping = stopping;
    stopping.addEventListener("abort", () => this.#wake(), { once: true });
  }

  /** How many there are. */
  get size(): number {
    return this.#open.size;
  }

  /** How many were taken so far, settled or not. */
  get taken(): number {
    return this.#taken;
  }

  /** The number of the oldest one, counted from 1. `undefined` if none is in hand. */
  get oldest(): number | undefined {
    return this.#open.values().next().value;
  }

  deliveries(): readonly Delivery[] {
    return [...this.#open.keys()];
  }

  add(delivery: Delivery): void {
    this.#open.set(delivery, ++this.#taken);
    this.#bytes += bytesOf(delivery);
  }

  remove(delivery: Delivery): void {
    this.#open.delete(delivery);
    this.#bytes -= bytesOf(delivery);
    if (this.#waiting.length > 0 && this.#hasRoom()) this.#wake();
  }

  /** Resolves when there is room for another delivery, or when the run stops. */
  room(): Promise<void> {
    return this.#until(() => this.#hasRoom());
  }

  /** Resolves when all are settled, or when the run stops. */
  empty(): Promise<void> {
    return this.#until(() => this.size === 0);
  }

  #hasRoom(): boolean {
    return this.size === 0 || (this.size < this.most.deliveries && this.#bytes < this.most.bytes);
  }

  async #until(holds: () => boolean): Promise<void> {
    while (!holds() && !this.#stopping.aborted)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
  }

  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}

const bytesOf = ({ received }: Delivery): number => received.bytes?.byteLength ?? 0;
