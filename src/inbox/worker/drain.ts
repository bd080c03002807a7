import type { StoreCore } from "../../store/connection.ts";
import { lastPosition } from "../../store/queue/waits.ts";
import type { Router } from "../routing/router.ts";

/** Tells when every message for a worker that is stored by now is done or waits for a decision. */
export class Drain {
  readonly #store: StoreCore;
  readonly #router: Router;
  #waiting: (() => void)[] = [];
  #upTo: string | undefined;

  constructor(store: StoreCore, router: Router) {
    this.#store = store;
    this.#router = router;
  }

  get isWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  wait(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Asks the database, if anyone waits. Messages that are in hand, here or elsewhere, are not done. */
  async check(): Promise<void> {
    if (this.#waiting.length === 0) return;
    // Others may go on storing messages. These are not waited for.
    this.#upTo ??= await lastPosition(this.#store);
    if (!(await this.#router.waits(this.#store, this.#upTo))) this.end();
  }

  /** Lets everyone go on. */
  end(): void {
    this.#upTo = undefined;
    for (const resolve of this.#waiting.splice(0)) resolve();
  }
}
