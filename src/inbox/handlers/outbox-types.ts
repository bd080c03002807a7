import type { EffectInput, EffectTarget, TimerInput } from "../../outbox/effect.ts";
import type { CancelAnswer, ReplaceAnswer } from "../../store/effects/cancel.ts";

/** An effect that a handler asks for. */
export interface HandlerEffect extends Omit<EffectInput, "id"> {
  /**
   * Default: an id made from the message's id and the position among the handler's effects without an id. A
   * handler that leaves ids out must therefore ask for its effects in the same order each time. A batch
   * handler must give ids.
   */
  readonly id?: string | undefined;
}

/** The outbox in a handler. Its effects are committed with the claim and the handler's work, or not at all. */
export interface HandlerOutbox extends HandlerChanges {
  /**
   * Asks for an effect and returns its id. Throws `invalid-effect`. If the id was used before with another payload, or that
   * effect was cancelled or discarded or has expired, the message is rejected (`effect-conflict`).
   *
   * @remarks
   * In `handleBatch`, it throws `invalid-effect` unless you pass `tenant`, if any message of the batch has a tenant.
   * A rollback to a savepoint drops the effects since the savepoint, except those that you request between a failed statement and the rollback.
   */
  send(effect: HandlerEffect): string;
  /**
   * Sets a timer, whether none exists with this id, or one waits, was cancelled or has run. Its destination must be a route. It needs no
   * `await`: the timer commits with the handler's work, or the message fails. Throws `invalid-effect`.
   *
   * @remarks
   * A timer that waits is moved, and keeps its key unless you pass another. A new timer gets the key of the message. Only the latest
   * run of a timer runs: if the timer has fallen due, and its handler has not begun, that run is superseded. From the second run on,
   * the message's id ends with `#run-` and 16 digits. `setTimer`, `cancel` and `replace` take the id with or without that ending.
   *
   * If the same message is handled again, in any version of the consumer, its `setTimer`, `cancel` and `replace` leave the timer as it is.
   * A timer remembers its last 1,000 calls, for as long as effects are kept. `handleBatch` has no single message, so the rule of
   * `ConsumerOutbox.setTimer` holds there.
   */
  setTimer(timer: TimerInput): void;
}

interface HandlerChanges {
  /**
   * Cancels an effect that has not been sent, and says whether that came in time. Await it, like a query.
   *
   * @remarks
   * No attempt begins more than a second after the cancellation has committed, and later effects with the same key
   * continue. If the effect was requested under another producer's name, pass that `producer`. After `unknown`, the
   * outbox looks for the id under other tenants and producers. If the call has no `tenant`, it throws `invalid-effect` for a
   * tenant's effect when the message has none, and for an effect without a tenant when the message has one. For any other find,
   * it logs a warning. That search is not exhaustive.
   *
   * At `repeatable read` and `serializable`, cancelling an effect that is due can fail with SQLSTATE 40001. The inbox
   * then runs the handler again. If the transaction is your own, retry it.
   */
  cancel(effect: EffectTarget): Promise<CancelAnswer>;
  /**
   * Gives the effect with this id another body and delay, unless it may have been sent. Await it, like a query.
   *
   * @remarks
   * It also replaces the type, the headers and the lifetime. The effect keeps its id, its key, and its place among the
   * effects with that key. If your code repeats the original `send` afterwards, that call does nothing, and causes no
   * `effect-conflict`.
   */
  replace(effect: EffectInput): Promise<ReplaceAnswer>;
}
