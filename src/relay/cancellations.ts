import { ignore } from "../errors.ts";
import type { StoreCore } from "../store/connection.ts";
import { cancelledInHand } from "../store/effects/cancelled-in-hand.ts";

/** No call may begin more than a second after a cancellation has committed. The rest of that second is for the answer's way here. */
const trustedMs = 750;

/** Knows which effects of a destination were cancelled after a relay had taken them. It asks only about effects that have waited in hand. */
export class Cancellations {
  /** Whether the last read has failed. */
  hasFailed = false;
  readonly #store: StoreCore;
  readonly #destination: string;
  #positions: ReadonlySet<string> = new Set();
  #answeredAt = -Infinity;
  #reading: Promise<void> | undefined;

  constructor(store: StoreCore, destination: string) {
    this.#store = store;
    this.#destination = destination;
  }

  has(position: string): boolean {
    return this.#positions.has(position);
  }

  /** Whether `has` could miss the cancellation of an effect that was taken at this time. */
  isOutdated(takenAt: number): boolean {
    return performance.now() - Math.max(takenAt, this.#answeredAt) >= trustedMs;
  }

  /** Never rejects: if the database is away, whatever comes next reports that. */
  read(): Promise<void> {
    return (this.#reading ??= cancelledInHand(this.#store, this.#destination)
      .catch(ignore)
      .then((positions) => {
        this.hasFailed = positions === undefined;
        if (positions === undefined) return;
        this.#positions = new Set(positions);
        this.#answeredAt = performance.now();
      })
      .finally(() => (this.#reading = undefined)));
  }
}
