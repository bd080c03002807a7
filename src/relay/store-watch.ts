import { lockLookMs, LockWatch } from "../doctor/lock-watch.ts";
import { stuckLookMs, StuckWatch } from "../doctor/stuck-watch.ts";
import { codeOf } from "../errors.ts";
import { errorToLog } from "../message/error-text.ts";
import { publish } from "../observe/events.ts";
import type { Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { isPoolBusy } from "../store/drivers/pool-busy.ts";
import { isPoolFull } from "../store/full-pool.ts";
import { isStoreAway } from "../store/outage.ts";

/** Logs once when the relay's database goes away, and once when it is back. */
export class StoreWatch {
  readonly #store: StoreCore;
  readonly #log: Log;
  readonly #locks: LockWatch;
  readonly stuck: StuckWatch;
  /** Why it is away. */
  #outage: string | undefined;
  #isAsking = false;
  #timers: readonly NodeJS.Timeout[] | undefined;

  constructor(store: StoreCore, log: Log, queues: readonly string[]) {
    this.#store = store;
    this.#locks = new LockWatch(store, log);
    this.stuck = new StuckWatch(store, queues, log);
    this.#log = log;
  }

  get away(): boolean {
    return this.#outage !== undefined;
  }

  /** Describes an outage, or a table that stays locked. */
  get problem(): string | undefined {
    return this.#outage ?? this.#locks.problem;
  }

  /** Looks for locked tables and stuck effects until `stop` is called. */
  start(): void {
    this.#timers ??= [
      setInterval(() => void this.#locks.look(), lockLookMs).unref(),
      setInterval(() => void this.stuck.look(), stuckLookMs).unref(),
    ];
  }

  /** Does the same once. Never rejects. */
  async look(): Promise<void> {
    await Promise.all([this.#locks.look(), this.stuck.look()]);
  }

  stop(): void {
    this.#timers?.forEach(clearInterval);
  }

  /** Call it with the error of any statement. */
  readonly failed = (error: unknown): void => {
    if (!isStoreAway(error)) {
      const text = "A statement of the relay failed, and is tried again";
      return this.#log.failed(`statement ${codeOf(error)}`, text, error, "error");
    }
    if (this.away || this.#isAsking) return;
    const isFull = isPoolBusy(error) || isPoolFull(this.#store, error);
    if (typeof isFull === "boolean") return this.#report(error, isFull);
    this.#isAsking = true;
    void isFull.then((answer) => {
      this.#isAsking = false;
      this.#report(error, answer);
    });
  };

  #report(error: unknown, isFull: boolean): void {
    if (isFull) {
      return this.#log.failed("pool busy", "The pool is busy. The relay waits for a connection", error);
    }
    this.#outage = `The database does not answer: ${errorToLog(error)}`;
    publish("relay-store", { schema: this.#store.schema, state: "away", error });
    this.#log.warn(`The database does not answer. The relay waits for it: ${this.#log.textOf(error)}`);
  }

  works(): void {
    if (!this.away) return;
    this.#outage = undefined;
    publish("relay-store", { schema: this.#store.schema, state: "back", error: undefined });
    this.#log.warn("The database is back.");
  }
}
