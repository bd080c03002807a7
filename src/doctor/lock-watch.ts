import { ignore } from "../errors.ts";
import type { Log } from "../observe/log.ts";
import { besidePool, type StoreCore } from "../store/connection.ts";
import { tableLocks, type TableLock } from "../store/locks.ts";

/** How often a running process looks, in milliseconds. */
export const lockLookMs = 8_000;

/** Notices a table of the inbox that stays locked. Statements only wait for it, so no error would tell. */
export class LockWatch {
  readonly #store: StoreCore;
  readonly #log: Log;
  #seen: readonly TableLock[] = [];
  #problem: string | undefined;
  #looking: Promise<void> | undefined;

  constructor(store: StoreCore, log: Log) {
    this.#store = store;
    this.#log = log;
  }

  /** Describes a lock that the last two looks have found. */
  get problem(): string | undefined {
    return this.#problem;
  }

  /** Never rejects: others report a database that is away. */
  look(): Promise<void> {
    return (this.#looking ??= this.#read()
      .then((locks) => this.#compare(locks), ignore)
      .finally(() => (this.#looking = undefined)));
  }

  async #read(): Promise<readonly TableLock[]> {
    // Straight from the driver: the store reads tables before its first statement.
    const store: StoreCore = { ...this.#store, connect: () => this.#store.driver.connect(1_000) };
    try {
      return await tableLocks(store);
    } catch {
      // All connections of the pool may be waiting for the lock.
      const beside = besidePool(store);
      return await tableLocks(beside.store).finally(beside.close);
    }
  }

  #compare(locks: readonly TableLock[]): void {
    const lasting = locks.find((lock) =>
      this.#seen.some(({ transaction }) => transaction === lock.transaction),
    );
    const before = this.#problem;
    this.#seen = locks;
    this.#problem = lasting && this.#describe(lasting);
    if (this.#problem !== before) this.#log.warn(this.#problem ?? "The inbox's tables are no longer locked.");
  }

  #describe({ table, pid }: TableLock): string {
    const holder = pid === undefined ? "a prepared transaction" : `server process ${pid}`;
    return `The table ${this.#store.schema}.${table} is locked by ${holder}. Work that needs it waits until the lock is released.`;
  }
}
