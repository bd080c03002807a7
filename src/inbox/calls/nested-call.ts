import { callingTurn, inTurn } from "../../orm/handler-scope.ts";
import { isAwaited } from "../../util/awaited.ts";
import { KeyTurn } from "../attempt/key-turn.ts";

/** A promise that tells when someone asks for its value. `await` calls the `then` of a subclass. */
class Noticing<T> extends Promise<T> {
  call: NestedCall | undefined;

  override then<A = T, B = never>(
    onValue?: ((value: T) => A | PromiseLike<A>) | null,
    onError?: ((error: unknown) => B | PromiseLike<B>) | null,
  ): Promise<A | B> {
    const next = super.then(onValue, onError) as Noticing<A | B>;
    if (typeof onValue !== "function") next.call = this.call;
    else if (this.call !== undefined) this.call.isDropped = false;
    return next;
  }
}

/** The scope of one callback of `afterCommit`. */
export class CallbackScope {
  readonly turn: KeyTurn;
  isRunning = true;

  constructor(turn: KeyTurn) {
    this.turn = turn;
  }
}

/** A call of the inbox that a handler or callback has made. */
export class NestedCall {
  /** The turn of that handler or callback. */
  readonly turn: KeyTurn;
  /** Set if a callback has made it. */
  readonly callback: CallbackScope | undefined;
  /** Nothing has asked for its answer, so nothing is waiting for it. */
  isDropped = true;
  /** The handler or callback was seen waiting for it. */
  isAwaited = false;
  /** Updates `isAwaited` before the next tick. */
  look: (() => void) | undefined;

  private constructor(turn: KeyTurn, callback: CallbackScope | undefined) {
    this.turn = turn;
    this.callback = callback;
  }

  /** The call that the current code works for. */
  static get current(): NestedCall | undefined {
    const scope = callingTurn();
    return scope instanceof NestedCall ? scope : undefined;
  }

  /** Makes a call, and watches it if it is nested. */
  static around<T>(work: () => Promise<T>): Promise<T> {
    const scope = callingTurn();
    const turn = scope instanceof NestedCall || scope instanceof CallbackScope ? scope.turn : scope;
    if (!(turn instanceof KeyTurn) || turn.chain.length === 0) return inTurn(undefined, work);
    turn.onCall?.();
    const call = new NestedCall(turn, scope instanceof CallbackScope ? scope : undefined);
    const answer = new Noticing<T>((resolve) => resolve(call.#watch(inTurn(call, work))));
    answer.call = call;
    return answer;
  }

  async #watch<T>(answer: Promise<T>): Promise<T> {
    let isOver = false;
    const end = (): void => ((isOver = true), this.look?.());
    answer.then(end, end);
    for (;;) {
      await new Promise<void>((resolve) => (this.look = resolve));
      if (isOver) return answer;
      this.isAwaited ||= isAwaited();
    }
  }
}
