import { holdsTheTime } from "../../store/sharing/names-the-time.ts";
import type { Plain, Review } from "../../store/sharing/review.ts";
import type { Statement } from "../../store/statement.ts";

const firstStreak = 16;
const longestStreak = 1_000_000;
const mostTexts = 64;
const longestText = 20_000;
/** A migration may have removed the reason. */
const reviewAgainMs = 60_000;

/** What the inbox has seen of one handler: how it sends its statements, and which. */
export class Habit {
  /** How many messages in a row it handled with statements that it sent at once. */
  #streak = 0;
  /** How long the streak must be before the inbox relies on it. */
  #needed = firstStreak;
  #hasWaited = false;
  readonly #texts = new Set<string>();
  /** A reason against sharing that no review can remove. */
  #never: string | undefined;
  #review: Review | undefined;
  /** When a review is due, by `performance.now()`. */
  #reviewAt = 0;

  /** Whether it sends all of its statements at once, and waits for nothing else. */
  get atOnce(): boolean {
    return this.#streak >= this.#needed;
  }

  /** The review of its statements, if its messages may share a transaction. */
  get plain(): Plain | undefined {
    return this.atOnce && this.#never === undefined && this.#review?.reason === undefined
      ? this.#review
      : undefined;
  }

  /** Why its messages may not share a transaction. */
  get reason(): string {
    if (!this.atOnce && this.#hasWaited)
      return "the handler waits between its statements, or for something else";
    return this.#never ?? this.#review?.reason ?? "the handler's statements are not known yet";
  }

  get needsReview(): boolean {
    return this.atOnce && this.#never === undefined && performance.now() >= this.#reviewAt;
  }

  /** Called before a statement is sent. Returns false if it must not run in a transaction that relies on this review. */
  admits({ text, values }: Statement, plain: Plain | undefined): boolean {
    if (this.#never === undefined && !this.#texts.has(text)) {
      if (this.#texts.size < mostTexts && text.length <= longestText) this.#texts.add(text);
      else this.#never = "the handler's statements are too many or too long";
      this.outdated(this.#review);
    }
    if (plain === undefined) return true;
    if (values?.some((value) => holdsTheTime(value, plain.parsesTimes)) === true)
      this.#never = "a parameter names the time of the transaction";
    return this.#never === undefined && plain.texts.has(text);
  }

  /** Called after each message, and when a handler has sent a statement out of its turn. */
  noted(atOnce: boolean): void {
    if (atOnce) return void this.#streak++;
    // Each such surprise can cost a rollback.
    if (this.atOnce) this.#needed = Math.min(this.#needed * 8, longestStreak);
    this.#streak = 0;
    this.#hasWaited = true;
  }

  /** Forgets a review that no longer holds. */
  outdated(review: Review | undefined): void {
    if (review === undefined || review !== this.#review || review.reason !== undefined) return;
    this.#review = undefined;
    this.#reviewAt = 0;
    // The handler shows its other new statements first.
    this.#streak = Math.min(this.#streak, this.#needed - firstStreak);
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
