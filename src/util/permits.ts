/** Lets a limited number of things happen at the same time, in the order of asking. */
export class Permits {
  readonly #longestMs: number;
  #free: number;
  #waiting: (() => void)[] = [];

  /** `longestMs`: a permit that is held for longer is free again, so that a few tasks that hang do not stop all others. */
  constructor(most: number, longestMs = Infinity) {
    this.#free = most;
    this.#longestMs = longestMs;
  }

  /** Whether `take` would not wait. */
  get isFree(): boolean {
    return this.#free > 0;
  }

  /** Resolves with the function that gives the permit back. It may be called twice. */
  async take(): Promise<() => void> {
    if (this.#free > 0) this.#free--;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    let held = true;
    const giveBack = (): void => {
      clearTimeout(timer);
      if (!held) return;
      held = false;
      const next = this.#waiting.shift();
      if (next === undefined) this.#free++;
      else next();
    };
    const timer = Number.isFinite(this.#longestMs) ? setTimeout(giveBack, this.#longestMs) : undefined;
    timer?.unref();
    return giveBack;
  }

  /** Runs the work with a permit. */
  async with<T>(work: () => Promise<T>): Promise<T> {
    const giveBack = await this.take();
    try {
      return await work();
    } finally {
      giveBack();
    }
  }
}
