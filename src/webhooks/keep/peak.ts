/** A peak begins when so many requests have found no connection within `calmMs`. A few are only a burst, and must not cost others their answers. */
const lateRequests = 10;
/** A peak ends when so many requests in a row have begun their handlers, or after this long without a sign of it. */
const calmRequests = 5;
const calmMs = 10_000;

/**
 * Knows whether a route gets more webhooks than it can apply. In a peak, requests would fill the pool's queue, and many
 * would use their connection only to find stored webhooks before them. So one request at a time tries to begin. The others
 * are stored at once, and the worker gets the connections.
 *
 * So the route keeps applying webhooks at about its capacity. A request that has found no connection counts only if others
 * got one meanwhile.
 */
export class Peak {
  #until = -Infinity;
  #begunInARow = 0;
  /** When the last requests found no connection. */
  #lateAt: readonly number[] = [];
  /** The request that tries to begin. */
  #scout: object | undefined;

  get isOn(): boolean {
    return this.#until > -Infinity && performance.now() < this.#until;
  }

  /** A request has found no connection in time. Returns whether there is a peak now. */
  late(): boolean {
    const now = performance.now();
    this.#lateAt = [...this.#lateAt.filter((at) => now - at < calmMs), now].slice(-lateRequests);
    if (this.isOn || this.#lateAt.length === lateRequests) this.#prolong();
    return this.isOn;
  }

  #prolong(): void {
    this.#until = performance.now() + calmMs;
    this.#begunInARow = 0;
  }

  /** Whether a request may try to begin. If so, call `tried` when that is decided. */
  admits(request: object): boolean {
    if (!this.isOn) return true;
    this.#scout ??= request;
    return this.#scout === request;
  }

  /** `begun`: its handler runs. `stored`: it had to wait. `other`: it says nothing, like a duplicate. May be called twice. */
  tried(request: object, result: "begun" | "stored" | "other"): void {
    if (this.#scout !== request) return;
    this.#scout = undefined;
    if (result === "stored") this.#prolong();
    else if (result === "begun" && ++this.#begunInARow >= calmRequests) this.#until = -Infinity;
  }
}
