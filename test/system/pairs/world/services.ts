// The outside services of a case with a trouble. The handler calls them, or the destination in a case with effects.
import { setTimeout as sleep } from "node:timers/promises";
import { tenant, type Letter } from "./journal.ts";

export const refusedConnection = (): Error =>
  new TypeError("fetch failed", { cause: Object.assign(new Error("refused"), { code: "ECONNREFUSED" }) });

export const timedOut = (): Error => new DOMException("The operation timed out.", "TimeoutError");

/** As the SDKs of OpenAI and GitHub throw it. */
export const tooManyRequests = (): Error => Object.assign(new Error("Too Many Requests"), { status: 429 });

export class Services {
  /** Each returns the error that a letter's call gets. */
  readonly faults = new Map<string, (letter: Letter) => Error | undefined>();
  /** The steady traffic has a letter for each of these in a round. */
  readonly tenants: string[] = [tenant];
  /** The ids of the letters that have called while their earlier call was running. */
  readonly overlaps = new Set<string>();
  /** How long a call takes. The first slow one reads through the application's pool. */
  slowMs = 0;
  /** How long a call takes to fail. */
  failMs = 0;
  readonly #calls = new Map<string, number>();
  readonly #retries = new Map<string | undefined, number>();
  readonly #running = new Set<string>();
  readonly #served = new Set<string>();
  #hasRead = false;

  get isIdle(): boolean {
    return this.#running.size === 0;
  }

  callsOf({ id }: Letter): number {
    return this.#calls.get(id) ?? 0;
  }

  retriesOf(name: string): number {
    return this.#retries.get(name) ?? 0;
  }

  hasServed({ id }: Letter): boolean {
    return this.#served.has(id);
  }

  async call(letter: Letter, readThroughPool?: () => unknown): Promise<void> {
    const { id } = letter;
    if (this.#running.has(id)) this.overlaps.add(id);
    if (this.#calls.has(id)) this.#retries.set(letter.tenant, (this.#retries.get(letter.tenant) ?? 0) + 1);
    this.#calls.set(id, this.callsOf(letter) + 1);
    this.#running.add(id);
    try {
      if (this.slowMs > 0) await this.#takeTime(this.slowMs, readThroughPool);
      const error = [...this.faults.values()].map((fault) => fault(letter)).find(Boolean);
      if (error !== undefined && this.failMs > 0) await sleep(this.failMs);
      if (error !== undefined) throw error;
      this.#served.add(id);
    } finally {
      this.#running.delete(id);
    }
  }

  async #takeTime(ms: number, readThroughPool: (() => unknown) | undefined): Promise<void> {
    const reads = !this.#hasRead;
    this.#hasRead = true;
    // By then the other letters have taken their connections.
    if (reads) await sleep(ms / 4).then(readThroughPool);
    await sleep(ms);
  }
}
