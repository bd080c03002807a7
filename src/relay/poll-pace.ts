import { setTimeout as sleep } from "node:timers/promises";
import { committed, transaction, type Connection, type StoreCore } from "../store/connection.ts";
import type { InTransaction } from "../store/workers/heartbeat.ts";
import { nextBeat } from "../util/next-beat.ts";
import { Wake } from "../util/wake.ts";
import type { RelayLimits } from "./limits.ts";

/** Work that waits for the transaction of the next look. */
interface Rider {
  readonly work: (connection: Connection) => Promise<unknown>;
  readonly answer: (answer: Promise<unknown>) => void;
  readonly timer: NodeJS.Timeout;
}

/** How long a rider waits after the next look is due, in milliseconds. That look may hang on a locked table. */
const patienceMs = 150;

/**
 * Decides when a relay looks for effects: every `pollMs` while something happens, and then less and less often, down to every
 * `quietPollMs`. At that pace, its heartbeat and its reports share the transactions of its looks.
 */
export class PollPace {
  readonly #store: StoreCore;
  readonly #limits: RelayLimits;
  readonly #producer: string;
  readonly #wake = new Wake();
  readonly #riders = new Set<Rider>();
  #stirredAt = performance.now();
  #isQuiet = false;

  constructor(store: StoreCore, limits: RelayLimits, producer = "") {
    this.#producer = producer;
    this.#store = store;
    this.#limits = limits;
  }

  /** Whether it has reached its slowest pace. */
  get isQuiet(): boolean {
    return this.#isQuiet;
  }

  /** Whether work waits for `carry`. */
  get hasRiders(): boolean {
    return this.#riders.size > 0;
  }

  /** Call it when effects are likely to be due soon. */
  stir(): void {
    this.#stirredAt = performance.now();
    this.#isQuiet = false;
    if (this.#wake.isWaiting) this.#wake.wake();
  }

  /** Call it at the end of a look that began at `lookedAt`. Resolves when the next one is due, but not within `leastMs`. */
  async rest(lookedAt: number, leastMs = 0): Promise<void> {
    const { quietPollMs } = this.#limits;
    const [calmMs, endedAt] = [lookedAt - this.#stirredAt, performance.now()];
    this.#isQuiet = calmMs >= quietPollMs;
    const leftMs =
      (this.#isQuiet ? nextBeat(this.#producer, lookedAt, quietPollMs) : lookedAt + calmMs) - endedAt;
    if (leftMs > leastMs) await this.#wake.wait(leftMs);
    const restMs = endedAt + leastMs - performance.now();
    if (restMs > 0) await sleep(restMs);
  }

  /** While the relay is quiet, the work waits for the next look. */
  readonly inTransaction: InTransaction = <T>(work: (connection: Connection) => Promise<T>): Promise<T> => {
    if (!this.#isQuiet) return committed(this.#store, work);
    return new Promise<unknown>((answer) => {
      const timer = setTimeout(() => this.#sendAlone(rider), this.#limits.quietPollMs + patienceMs);
      const rider: Rider = { work, answer, timer };
      this.#riders.add(rider);
    }) as Promise<T>;
  };

  /** Runs `look`, and then the work that waits, in one transaction. Resolves as soon as `look` has its answer. */
  carry<T>(look: (connection: Connection) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const sent: Promise<unknown>[] = [];
      const answers: Promise<unknown> = transaction(this.#store, async (connection) => {
        resolve(await look(connection));
        for (const rider of this.#riders) {
          const answer = this.#take(rider).work(connection);
          sent.push(answer);
          rider.answer(answers.then(() => answer));
        }
        // If a statement fails, its error says more than that of the commit.
      }).finally(() => Promise.all(sent));
      answers.catch(reject);
    });
  }

  /** No look follows, so nothing waits for one. */
  stop(): void {
    this.stir();
    for (const rider of this.#riders) this.#sendAlone(rider);
  }

  #sendAlone(rider: Rider): void {
    rider.answer(committed(this.#store, this.#take(rider).work));
  }

  #take(rider: Rider): Rider {
    clearTimeout(rider.timer);
    this.#riders.delete(rider);
    return rider;
  }
}
