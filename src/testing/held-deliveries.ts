import { errorToLog } from "../message/error-text.ts";
import type { Tried } from "./waiting-rows.ts";

/** Why a delivery is not settled, and when its broker or sender would repeat it. */
export interface Unsettled extends Pick<Tried, "error" | "dueInMs"> {
  /** Whether the handler has returned `retryIn`. */
  readonly isAsked?: boolean;
}

/** A delivery that its broker or sender would repeat. */
export interface Delivery {
  /** Later deliveries with the same `line` wait for it. */
  readonly line?: string | undefined;
  /** Delivers it again. Resolves with `undefined` if it is settled. */
  readonly again: () => Promise<Unsettled | undefined>;
}

/** `dueAt` is by the kit's time. The counts leave out the first delivery. */
type Held = Delivery & Tried & { readonly dueAt: number };

/** Stands in for the brokers and senders of a test. */
export class HeldDeliveries {
  readonly #now: () => number;
  readonly #countAttempts: () => Promise<number>;
  readonly #held = new Set<Held>();

  /** `countAttempts`: how many attempts all messages have used. A webhook's response does not tell whether it has used one. */
  constructor(now: () => number, countAttempts: () => Promise<number>) {
    this.#now = now;
    this.#countAttempts = countAttempts;
  }

  /** Keeps a delivery that has failed. */
  hold(delivery: Delivery, why: Unsettled): void {
    const dueAt = this.#now() + why.dueInMs;
    this.#held.add({ ...delivery, ...why, dueAt, attempts: 0, freeTries: 0, isInOutage: false });
  }

  /** Returns the first delivery of each line. */
  firsts(): readonly Held[] {
    const lines = Map.groupBy(this.#held, (one) => one.line ?? one);
    return [...lines.values()].map(([one]) => ({ ...one!, dueInMs: one!.dueAt - this.#now() }));
  }

  /** Repeats each delivery that is due, or each one, unless an earlier one of its line stays unsettled. */
  async repeat(which: "due" | "all"): Promise<void> {
    const blocked = new Set<string | undefined>();
    for (const one of [...this.#held]) {
      if (one.line !== undefined && blocked.has(one.line)) continue;
      if (which === "all" || one.dueAt <= this.#now()) await this.#repeat(one);
      if (this.#held.has(one)) blocked.add(one.line);
    }
  }

  async #repeat(one: Held): Promise<void> {
    const before = await this.#countAttempts();
    const why = await one
      .again()
      .catch((error): Unsettled => ({ error: errorToLog(error), dueInMs: one.dueInMs }));
    if (why === undefined) return void this.#held.delete(one);
    const counts = (await this.#countAttempts()) > before;
    Object.assign(one, why, {
      dueAt: this.#now() + why.dueInMs,
      attempts: one.attempts + Number(counts),
      freeTries: counts ? 0 : one.freeTries + 1,
      isInOutage: !counts && why.isAsked !== true,
    });
  }
}
