/** What a transaction did. */
export interface PacedWork {
  /** How many of its messages were new, and were handled. */
  readonly ran: number;
  /** How long their handlers and statements took, in milliseconds. */
  readonly workMs: number;
}

/** How a transaction began. */
export interface Begun {
  /** `Pace.conflicts` at that time. */
  readonly conflictsBefore: number;
  /** Whether it asked for the write lock. */
  readonly inTurns: boolean;
}

export interface PaceOptions {
  readonly lanes: number;
  readonly maxBatch: number;
  readonly maxTransactionMs: number;
}

/** Below this size, one shared transaction at a time is slower than a transaction for each message in all lanes. */
const leastUseful = 8;
const firstCalmMs = 500;
const longestCalmMs = 30_000;
/** When sharing begins again, the lanes still hold the rows of single messages. Conflicts say nothing until those have ended. */
const changeOverMs = 100;
/** How long after the last held key other processes are expected to want the same keys. */
const collidingMs = 5_000;

/**
 * Decides how large shared transactions are, and how many run at a time. They take as many messages as fit into `maxTransactionMs`, judged
 * by recent ones. A key does not say which rows a handler locks. So after a conflict only one writes at a time, which cannot conflict with
 * other lanes. If that one meets locks too, the next stops queueing behind it. Then they get smaller, and at last messages stop sharing.
 * After a calm time, more is tried again.
 */
export class Pace {
  readonly #options: PaceOptions;
  /** No times are known yet. The first transactions are small, and each may be four times as large as the one before. */
  #timed = 4;
  /** The time a message needs: it rises at once, and falls slowly. */
  #messageMs = 0;
  /** The size that conflicts allow, and how many transactions of that size have ended well since it changed. */
  #bound: number;
  #streak = 0;
  #batches: number;
  #mayQueue = true;
  #conflicts = 0;
  #calmMs = firstCalmMs;
  #changedAt = -Infinity;
  #resumedAt = -Infinity;
  #keyMissedAt = -Infinity;

  constructor(options: PaceOptions, slowStart = true) {
    if (!slowStart) this.#timed = options.maxBatch;
    this.#options = options;
    this.#bound = options.maxBatch;
    this.#batches = options.lanes;
  }

  /** How many messages fit into the time of a transaction. */
  get fitting(): number {
    return Math.min(this.#options.maxBatch, Math.floor(this.#timed));
  }

  /** The time that a message needs, in milliseconds. 0: not known yet. */
  get messageMs(): number {
    return this.#messageMs;
  }

  /** The most messages in the next shared transaction. */
  get size(): number {
    return Math.min(this.fitting, this.#bound);
  }

  /** How many shared transactions may write at a time. */
  get batches(): number {
    return this.#batches;
  }

  /** Whether a transaction may wait on the server for the one that writes. That leaves the application no gap to finish its own. */
  get inTurns(): boolean {
    return this.#batches === 1 && this.#mayQueue;
  }

  /** How many conflicts it has acted on. */
  get conflicts(): number {
    return this.#conflicts;
  }

  /** Whether conflicts have ended sharing for now. */
  get contended(): boolean {
    return this.#bound === 1 && this.#options.maxBatch > 1;
  }

  /** Whether other processes want the same keys. The fewer keys a transaction then locks, the fewer messages are tried in vain. */
  get keysCollide(): boolean {
    return performance.now() - this.#keyMissedAt < collidingMs;
  }

  /** Called when another process had a key of a shared transaction. */
  missedKey(): void {
    this.#keyMissedAt = performance.now();
  }

  /** Called when a transaction with `size` messages ended well. */
  ended(size: number, { ran, workMs }: PacedWork): void {
    const { lanes, maxBatch, maxTransactionMs } = this.#options;
    // Duplicates say nothing about the handler.
    if (ran > 0) this.#messageMs = Math.max(workMs / ran, this.#messageMs * 0.8 + (workMs / ran) * 0.2);
    const fits = this.#messageMs > 0 ? maxTransactionMs / this.#messageMs : maxBatch;
    this.#timed = Math.max(1, Math.min(fits, Math.max(this.#timed + 1, size * 4), maxBatch));
    if (this.#bound === maxBatch && this.#mayQueue && this.#batches === lanes) return;
    if (size > 1 && size >= this.#bound && ++this.#streak % 4 === 0)
      this.#bound = Math.min(maxBatch, Math.ceil(this.#bound * 1.25));
    if (performance.now() - this.#changedAt < this.#calmMs) return;
    this.#changedAt = performance.now();
    if (this.contended) this.#resumedAt = this.#changedAt;
    if (this.#bound < maxBatch) this.#bound = Math.min(maxBatch, 2 * Math.max(this.#bound, leastUseful));
    else if (!this.#mayQueue) this.#mayQueue = true;
    else this.#batches = Math.min(lanes, this.#batches * 2);
  }

  /** Called when a shared transaction met another one's locks. Several lanes may report the same conflict, so only the first counts. */
  conflicted(size: number, { conflictsBefore, inTurns }: Begun): void {
    if (conflictsBefore !== this.#conflicts) return;
    const now = performance.now();
    this.#conflicts++;
    if (now - this.#resumedAt < changeOverMs) return;
    this.#streak = 0;
    this.#calmMs =
      now - this.#changedAt > this.#calmMs ? firstCalmMs : Math.min(longestCalmMs, this.#calmMs * 2);
    this.#changedAt = now;
    if (this.#batches > 1) this.#batches = 1;
    else if (inTurns) this.#mayQueue = false;
    else this.#bound = size >> 1 < leastUseful ? 1 : size >> 1;
  }
}
