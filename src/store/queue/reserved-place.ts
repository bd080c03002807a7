import { ignore } from "../../errors.ts";

/** How long a stored webhook waits for an earlier request whose process has died. */
export const holdMs = 5_000;

/**
 * The place of a webhook that is still in its handler while later ones of its key are stored. They are held back until it has ended. If it
 * fails, it is stored before them.
 */
export class ReservedPlace {
  /** Set by the transaction that stores the first later webhook. */
  reserved: { readonly schema: string; readonly position: string } | undefined;
  /** Tells the workers that the later webhooks are due. */
  wake: () => void = ignore;
  readonly #held: string[] = [];
  #reschedule: ((positions: readonly string[], delayMs: number) => Promise<void>) | undefined;
  #timer: NodeJS.Timeout | undefined;
  #renewing: Promise<void> | undefined;
  #isOver = false;

  /** Holds back a stored webhook, which is due in `holdMs` so far. Never rejects. */
  async hold(
    position: string,
    reschedule: (positions: readonly string[], delayMs: number) => Promise<void>,
  ): Promise<void> {
    this.#held.push(position);
    this.#reschedule = reschedule;
    if (this.#isOver) return this.release();
    this.#timer ??= setInterval(() => {
      this.#renewing ??= reschedule(this.#held, holdMs)
        .catch(ignore)
        .finally(() => (this.#renewing = undefined));
    }, holdMs / 3).unref();
  }

  /** Lets the later webhooks go on. If that fails, they do so after `holdMs`. Never rejects. */
  async release(): Promise<void> {
    this.#isOver = true;
    clearInterval(this.#timer);
    await this.#renewing;
    if (this.#held.length > 0) await this.#reschedule!(this.#held.splice(0), 0).then(this.wake, ignore);
  }
}
