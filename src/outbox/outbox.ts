import type { CancelAnswer, ReplaceAnswer } from "../store/effects/cancel.ts";
import type { EffectInput, EffectTarget, SentEffect, TimerInput } from "./effect.ts";

/** An outbox for your own transactions, whatever its destinations. `consumer.outbox` has the types of your destinations. */
export interface Outbox {
  /**
   * Stores an effect in your open transaction: a client of `pg` on which BEGIN ran, the `sql` of a `sql.begin` callback, or any
   * object with `query` that runs in the transaction. If it commits, a relay sends the effect at least once, always under
   * this id.
   *
   * Rejects with `effect-conflict` if the id was used at this destination with another payload, with `invalid-effect`,
   * and with `not-a-transaction` before anything is written.
   */
  send(tx: unknown, effect: EffectInput): Promise<SentEffect>;
  /** Stores many effects in one statement. If it rejects, roll back, because some of them may be stored. */
  sendAll(tx: unknown, effects: readonly EffectInput[]): Promise<readonly SentEffect[]>;
  /** Sets a timer in your open transaction, whether none exists with this id, or one waits, was cancelled or has run. */
  setTimer(tx: unknown, timer: TimerInput): Promise<void>;
  /**
   * Cancels an effect in your open transaction, and says whether that came in time. A rollback undoes it. Requesting the same id again
   * does not bring the effect back.
   */
  cancel(tx: unknown, effect: EffectTarget & Pick<EffectInput, "key">): Promise<CancelAnswer>;
  /**
   * Gives the effect with this id another body, type, headers, delay and lifetime, unless it may have been sent. It keeps its key, and
   * its place among the effects of that key.
   */
  replace(tx: unknown, effect: EffectInput): Promise<ReplaceAnswer>;
}
