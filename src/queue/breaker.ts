const windowSize = 20;
/** How many items of the window must have failed to open the breaker, and to keep it open. */
const mostly = { opens: 18, staysOpen: 16 };
const mostRemembered = 10_000;

/** A message or an effect that failed. */
export interface FailedItem {
  readonly digest: string;
  /** How many different items in a row must have failed, with this one, to open the breaker. */
  readonly inARow: number;
  /** Whether it failed before while others did not, in any process. */
  readonly isKnownBad?: boolean;
}

/** What a failure says. */
export interface Evidence {
  /** Whether it is evidence of an outage. An item that fails again is not. */
  readonly isNew: boolean;
  /** Whether the last thing that happened before it was the success of another item. */
  readonly followsSuccess: boolean;
}

/**
 * Tells an outage of a handler or a destination from bad items. It opens when nearly all different items fail, and closes when
 * items succeed again. While it is open, failures use up no attempts. Do not report an item that was ignored.
 */
export class Breaker {
  readonly #longestMs: number;
  readonly #now: () => number;
  readonly #failed = new Set<string>();
  /** Whether each of the last items failed. Empty while none has. */
  #window: boolean[] = [];
  #inARow = 0;
  #followsSuccess = false;
  #openedAt: number | undefined;

  /** `longestMs`: after so long, failures count although nothing succeeds. */
  constructor(longestMs: number, now = (): number => performance.now()) {
    this.#longestMs = longestMs;
    this.#now = now;
  }

  get isOpen(): boolean {
    return this.#openedAt !== undefined && !this.hasGivenUp;
  }

  /** Whether the outage has lasted longer than the breaker may stay open. */
  get hasGivenUp(): boolean {
    return this.#openedAt !== undefined && this.#now() - this.#openedAt >= this.#longestMs;
  }

  succeeded(digest: string): void {
    this.#inARow = 0;
    this.#followsSuccess = true;
    if (this.#failed.size > 0) this.#failed.delete(digest);
    if (this.#window.length === 0) return;
    const failures = this.#note(false);
    if (failures < mostly.staysOpen) this.#openedAt = undefined;
    if (failures === 0) this.#window = [];
  }

  failed({ digest, inARow, isKnownBad = false }: FailedItem): Evidence {
    const evidence = {
      isNew: !isKnownBad && !this.#failed.has(digest),
      followsSuccess: this.#followsSuccess,
    };
    this.#followsSuccess = false;
    if (!evidence.isNew) return evidence;
    if (this.#failed.size >= mostRemembered) this.#failed.clear();
    this.#failed.add(digest);
    const mostFail = this.#note(true) >= mostly.opens && inARow <= windowSize;
    if (++this.#inARow >= inARow || mostFail) this.#openedAt ??= this.#now();
    return evidence;
  }

  /** Returns how many of the last items failed. */
  #note(hasFailed: boolean): number {
    if (this.#window.push(hasFailed) > windowSize) this.#window.shift();
    return this.#window.filter(Boolean).length;
  }
}
