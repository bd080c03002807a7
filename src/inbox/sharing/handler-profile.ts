import { holdsTheTime } from "../../util/sql-text/names-the-time.ts";
import type { Plain, Review } from "../../store/sharing/review.ts";
import type { Statement } from "../../store/statement.ts";

const mostTexts = 64;
const longestText = 20_000;
/** A migration may have removed the reason. */
const reviewAgainMs = 60_000;
/** A message that does not fit among others runs twice. This pause keeps that rare. */
const pauseMs = 1_000;

const howToShare =
  'To share transactions, return its statements from a function that is not async, or set transactions: "shared"';

/** Why a message cannot run among others. */
export const obstacles = {
  promise: `the handler returns a promise. ${howToShare}`,
  tx: `the handler uses tx or db. ${howToShare}`,
  afterCommit: "the handler uses afterCommit",
  outside: "the handler writes through another connection",
  schema: "the schema in validate returns a promise",
  time: "a parameter names the time of the transaction",
  texts: "the handler's statements are too many or too long",
  waits: "the handler waits between its statements, or for something else",
  unknown: "the handler's statements are not known yet",
} as const;

/**
 * Tells whether it is worth trying to run a handler's messages together: in one transaction with `"auto"`, at the same time with `"shared"`.
 * No result depends on it, because each message is checked when it runs.
 */
export class HandlerProfile {
  #obstacle: string | undefined = obstacles.unknown;
  /** Times are by `performance.now()`. */
  #pausedUntil = 0;
  #callbacksUntil = 0;
  readonly #texts = new Set<string>();
  #review: Review | undefined;
  #reviewAt = 0;

  /** Whether its latest messages could have run among others. */
  get fits(): boolean {
    return this.#obstacle === undefined;
  }

  /** The review of its statements, if its messages should try to share a transaction. */
  get plain(): Plain | undefined {
    return this.fits && this.#review?.reason === undefined ? this.#review : undefined;
  }

  /** Why they should not. */
  get reason(): string {
    return this.#obstacle ?? this.#review?.reason ?? obstacles.unknown;
  }

  /** Whether the handler has lately used `afterCommit` in a shared transaction. Another message of the same key could not run there. */
  get hasCallbacks(): boolean {
    return this.#callbacksUntil > 0 && performance.now() < this.#callbacksUntil;
  }

  noteCallback(): void {
    this.#callbacksUntil = performance.now() + pauseMs;
  }

  get needsReview(): boolean {
    return this.fits && performance.now() >= this.#reviewAt;
  }

  /** Takes note of one message. Returns whether it had no obstacle. */
  note(obstacle: string | undefined): boolean {
    if (obstacle !== undefined) {
      this.#obstacle = obstacle;
      this.#pausedUntil = performance.now() + pauseMs;
    } else if (!this.fits && performance.now() >= this.#pausedUntil) this.#obstacle = undefined;
    return obstacle === undefined;
  }

  /** Takes note of a message that only returned these statements. Returns whether `plain` covers them all. */
  noteReturned(statements: readonly Statement[], plain: Plain | undefined): boolean {
    const review = plain ?? (this.#review?.reason === undefined ? this.#review : undefined);
    let covered = true;
    for (const { text, values } of statements) {
      if (values?.some((value) => holdsTheTime(value, review?.parsesTimes === true)) === true)
        return this.note(obstacles.time);
      if (plain?.texts.has(text) === true) continue;
      covered = false;
      if (this.#texts.has(text)) continue;
      if (typeof text !== "string" || this.#texts.size === mostTexts || text.length > longestText)
        return this.note(obstacles.texts);
      this.#texts.add(text);
      this.outdated(this.#review);
    }
    return this.note(undefined) && covered;
  }

  /** Forgets a review that no longer holds. */
  outdated(review: Review | undefined): void {
    if (review === undefined || review !== this.#review || review.reason !== undefined) return;
    this.#review = undefined;
    this.#reviewAt = 0;
  }

  /** Has its statements reviewed. `review` must not reject. */
  async reviewBy(review: (texts: ReadonlySet<string>) => Promise<Review>): Promise<void> {
    const texts = new Set(this.#texts);
    this.#reviewAt = Infinity;
    this.#review = await review(texts);
    this.#reviewAt = performance.now() + reviewAgainMs;
    if (texts.size < this.#texts.size) this.outdated(this.#review);
  }
}
