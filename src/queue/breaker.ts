const windowSize = 20;
/** How many items of the window must have failed to open the breaker, and to keep it open. */
const mostly = { opens: 18, staysOpen: 16 };
const mostRemembered = 10_000;
const mostSaved = 1_000;

/** Enough of a digest to tell the items of one breaker apart. */
export const shortDigest = (digest: string): string => digest.slice(-12);

/** The last digests of a list, as many as a saved state has room for. */
export const toSave = (digests: Iterable<string>): readonly string[] =>
  [...new Set(digests)].slice(-mostSaved);

/** What a breaker has learned. Later releases read it, so only add optional fields. */
export interface BreakerState {
  readonly failed: readonly string[];
  readonly inARow: readonly string[];
  readonly window: readonly boolean[];
  readonly followsSuccess: boolean;
  /** In milliseconds after the state was saved. */
  readonly openedAt?: number | undefined;
}

/** How to take in a state that another process has saved. */
export interface Recalled {
  /** By the clock of this process. */
  readonly savedAt: number;
  /** Whether it takes the place of what this process knows. Otherwise it only adds to the failures that this process has met. */
  readonly replaces: boolean;
  /** Whether its waits still hold. Someone may have ended them. */
  readonly isPaused: boolean;
}

/** `failing`: one success would change what the breaker decides. `fading`: it still counts earlier failures. */
export type Trouble = "failing" | "fading" | "none";

export function troubleOf(state: BreakerState | undefined): Trouble {
  if (state === undefined) return "none";
  if (!state.followsSuccess || state.openedAt !== undefined) return "failing";
  return state.window.length > 0 ? "fading" : "none";
}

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
  #failed = new Set<string>();
  /** Items that failed in other processes. They are only passed on. */
  #failedElsewhere: readonly string[] = [];
  /** Whether each of the last items failed. Empty while none has. */
  #window: boolean[] = [];
  /** The new items that have failed since the last success. */
  #inARow = new Set<string>();
  /** How many of them open the breaker, going by the last one. */
  #opensAt = Infinity;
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
    if (this.#inARow.size > 0) this.#inARow.clear();
    this.#followsSuccess = true;
    if (this.#failed.size > 0) this.#failed.delete(shortDigest(digest));
    if (this.#window.length === 0) return;
    const failures = this.#note(false);
    if (failures < mostly.staysOpen) this.#openedAt = undefined;
    if (failures === 0) this.#window = [];
  }

  failed({ digest: whole, inARow, isKnownBad = false }: FailedItem): Evidence {
    const digest = shortDigest(whole);
    const evidence = {
      isNew: !isKnownBad && !this.#failed.has(digest),
      followsSuccess: this.#followsSuccess,
    };
    this.#followsSuccess = false;
    if (!evidence.isNew) return evidence;
    if (this.#failed.size >= mostRemembered) this.#failed.clear();
    this.#failed.add(digest);
    const mostFail = this.#note(true) >= mostly.opens && inARow <= windowSize;
    if (this.#inARow.size < mostRemembered) this.#inARow.add(digest);
    this.#opensAt = inARow;
    if (this.#inARow.size >= inARow || mostFail) this.#openedAt ??= this.#now();
    return evidence;
  }

  /** Returns what it has learned, with times that count from `now`. */
  state(now: number): BreakerState {
    return {
      failed: toSave([...this.#failedElsewhere, ...this.#failed]),
      inARow: toSave(this.#inARow),
      window: [...this.#window],
      followsSuccess: this.#followsSuccess,
      openedAt: this.#openedAt === undefined ? undefined : this.#openedAt - now,
    };
  }

  /** Takes in what another process has learned. */
  learn(state: BreakerState, { savedAt, replaces }: Recalled): void {
    const openedAt = state.openedAt === undefined ? undefined : savedAt + state.openedAt;
    this.#failedElsewhere = state.failed;
    if (replaces) {
      this.#failed = new Set(state.failed);
      this.#inARow = new Set(state.inARow);
      this.#window = [...state.window];
      this.#followsSuccess = state.followsSuccess;
      this.#openedAt = openedAt;
    } else if (this.#inARow.size > 0 && state.inARow.length > 0) {
      // Both processes fail, so their failures add up.
      this.#inARow = new Set([...state.inARow, ...this.#inARow]);
      this.#openedAt ??= openedAt ?? (this.#inARow.size >= this.#opensAt ? this.#now() : undefined);
    }
  }

  /** Returns how many of the last items failed. */
  #note(hasFailed: boolean): number {
    if (this.#window.push(hasFailed) > windowSize) this.#window.shift();
    return this.#window.filter(Boolean).length;
  }
}
