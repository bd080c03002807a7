import type { DestinationWorker } from "./destination-worker.ts";

/** More than one, because a take may come before the slots of the last effects are given back. */
const mostLooks = 3;

/** Finds out that the effects which are due for a worker are in the hands of another relay. */
export class LastLooks {
  readonly worker: DestinationWorker;
  #looks = 0;
  #attempts = 0;

  constructor(worker: DestinationWorker) {
    this.worker = worker;
  }

  /** Whether the worker has nothing in hand, and its destination is paused, or at its rate limit for a long time. */
  get isHeldUp(): boolean {
    const { inHand } = this.worker.health();
    return inHand === 0 && (this.worker.isWaitingOutPause || (this.worker.limiter?.closedForMs ?? 0) > 0);
  }

  /** Whether the worker has nothing in hand, and waits to be woken. */
  get isQuiet(): boolean {
    return this.worker.idle && this.worker.health().inHand === 0 && !this.worker.limiter?.hasTurnSoon;
  }

  /** Call it while the worker is quiet although effects are due. Wakes it, and returns true once that has long been in vain. */
  isInVain(): boolean {
    const { sent, failed } = this.worker.health();
    this.#looks = sent + failed === this.#attempts ? this.#looks + 1 : 0;
    this.#attempts = sent + failed;
    if (this.#looks > mostLooks) return true;
    this.worker.wake();
    return false;
  }
}
