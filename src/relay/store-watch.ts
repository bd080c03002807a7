import { lockLookMs, LockWatch } from "../doctor/lock-watch.ts";
import type { OutageWatch } from "../doctor/outage-watch.ts";
import { stuckLookMs, StuckWatch } from "../doctor/stuck-watch.ts";
import { codeOf } from "../errors.ts";
import { errorToLog } from "../message/error-text.ts";
import { publish } from "../observe/events.ts";
import type { Log } from "../observe/log.ts";
import type { StoreCore } from "../store/connection.ts";
import { isPoolBusy } from "../store/drivers/pool-busy.ts";
import { isPoolFull } from "../store/full-pool.ts";
import { isStoreAway, refusesWrites } from "../store/outage.ts";
import { probeWrite } from "../store/probe-write.ts";

export interface StoreWatchParts {
  readonly log: Log;
  readonly queues: readonly string[];
  readonly outage: OutageWatch;
  /** Whether the store is a tenant's schema, which can be away while the database works. */
  readonly isTenant: boolean;
}

const triedAgain = "A statement of the relay failed, and is tried again";

/** Knows what keeps a relay from its schema, and passes failures on to the consumer's `OutageWatch`. */
export class StoreWatch {
  readonly #store: StoreCore;
  readonly #log: Log;
  readonly #locks: LockWatch;
  readonly stuck: StuckWatch;
  readonly #outage: OutageWatch;
  readonly #isTenant: boolean;
  /** Why the latest statement has failed. */
  #failure: string | undefined;
  /** Whether it has reported that only this tenant's schema is away. */
  #isSchemaAway = false;
  #probing: Promise<void> | undefined;
  #isAsking = false;
  #timers: readonly NodeJS.Timeout[] | undefined;

  constructor(store: StoreCore, { log, queues, outage, isTenant }: StoreWatchParts) {
    this.#store = store;
    this.#locks = new LockWatch(store, log);
    this.stuck = new StuckWatch(store, queues, log);
    this.#log = log;
    this.#outage = outage;
    this.#isTenant = isTenant;
  }

  /** Whether the latest statement has found the database away. */
  get away(): boolean {
    return this.#failure !== undefined;
  }

  /** Describes an outage, or a table that stays locked. */
  get problem(): string | undefined {
    return this.#outage.problem ?? this.#failure ?? this.#locks.problem;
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
    if (!isStoreAway(error))
      return this.#log.failed(`statement ${codeOf(error)}`, triedAgain, error, "error");
    if (refusesWrites(error)) return this.#report(error, false);
    if (this.away) return void this.#outage.suspect();
    if (this.#isAsking) return;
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
    this.#failure = `The database does not answer: ${errorToLog(error)}`;
    void this.#outage.failed(error, this.#store.schema).then(() => {
      if (this.#outage.problem !== undefined || this.#isSchemaAway) return;
      if (!this.#isTenant) return this.#log.failed("statement", triedAgain, error);
      this.#isSchemaAway = true;
      publish("relay-store", { schema: this.#store.schema, state: "away", error });
      this.#log.warn(`The schema does not answer. The relay waits for it: ${this.#log.textOf(error)}`);
    });
  }

  /** Call it when a statement has succeeded. It may only have read, so a probe decides whether an outage is over. */
  works(): void {
    this.#failure = undefined;
    void this.#outage.answered();
    if (this.#isSchemaAway) this.#probing ??= this.#probeSchema().finally(() => (this.#probing = undefined));
  }

  /** Ends the outage of a tenant's schema without a probe, as when the schema was dropped. */
  forget(): void {
    this.#failure = undefined;
    if (!this.#isSchemaAway) return;
    this.#isSchemaAway = false;
    publish("relay-store", { schema: this.#store.schema, state: "back", error: undefined });
    this.#log.warn("The relay no longer waits for the schema.");
  }

  async #probeSchema(): Promise<void> {
    if (!(await probeWrite(this.#store).then(() => false, isStoreAway))) this.forget();
  }
}
