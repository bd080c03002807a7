import { setTimeout as sleep } from "node:timers/promises";

/** With calls that take no time, a worker would take the whole backlog at once. */
export const callMs = 100;

/** Holds the calls of a handler or a destination, so that a case can count how many run at a time. */
export class Gate {
  readonly #held: (() => void)[] = [];
  #freePasses: number;
  #isRemoved = false;

  /** The first `freePasses` calls are only slow, because a breaker that recovers lets few calls run at a time. */
  constructor(freePasses: number) {
    this.#freePasses = freePasses;
  }

  /** How many calls wait. */
  get held(): number {
    return this.#held.length;
  }

  /** How many more calls pass before the first is held. */
  get freePasses(): number {
    return this.#freePasses;
  }

  async pass(): Promise<void> {
    if (this.#isRemoved) return;
    if (this.#freePasses === 0) return new Promise((resolve) => this.#held.push(resolve));
    this.#freePasses--;
    await sleep(callMs);
  }

  /** Lets the waiting calls go. Later calls wait again. */
  open(): void {
    for (const resolve of this.#held.splice(0)) resolve();
  }

  /** Lets all calls go, from now on. */
  remove(): void {
    this.#isRemoved = true;
    this.open();
  }
}
