import { InboxError } from "../../errors.ts";
import type { Log } from "../../observe/log.ts";
import { countLockWaiters } from "../../store/lock-waiters.ts";
import type { LanePool, Store } from "../../store/store.ts";
import type { TransactionEnd } from "../attempt/transaction-end.ts";

interface Borrowing {
  readonly store: Store;
  readonly log: Log;
  readonly handlerTimeoutMs: number;
}

/** If no transaction of a full pool ends for this long, its handlers may be waiting for each other. */
const stalledMs = 2_000;
/** Handlers may also wait for a borrower in the process, as for a cached promise. Only the time shows that. */
const longestStallMs = 10_000;
const lookAgainMs = 250;
const advice = "Use joined(…), or the db or tx that the handler gets.";

const ofPools = new WeakMap<object, DeadlockWatch>();

/**
 * Finds and ends a deadlock in a pool. Suppose that ten handlers hold all ten connections, and each asks the pool for another one, as a query
 * through a global client does. None gets it, and PostgreSQL sees nothing wrong.
 *
 * So while a handler waits for a second connection, no new transaction takes the last one. If nothing moves for some seconds, one handler is
 * rolled back, and the last connection stays free from then on.
 */
export class DeadlockWatch {
  readonly #pool: LanePool;
  /** The transactions that wait because the last connection is kept. */
  readonly #waiting = new Set<() => void>();
  #transactions = 0;
  /** The transactions whose handlers have asked while the pool was full. */
  readonly #borrowers = new Set<TransactionEnd>();
  #hasStalled = false;
  #stall: NodeJS.Timeout | undefined;

  private constructor(pool: LanePool) {
    this.#pool = pool;
  }

  /** Returns that of the pool in which a store's handlers run. All consumers on a pool share it. */
  static of({ lanePool, driver }: Store): DeadlockWatch {
    const pool = lanePool ?? driver;
    const key = pool.pool ?? pool;
    return ofPools.get(key) ?? ofPools.set(key, new DeadlockWatch(pool)).get(key)!;
  }

  /** The most connections of the pool, or `Infinity` if its driver does not tell. */
  get size(): number {
    return this.#pool.maxConnections ?? Infinity;
  }

  /** Whether there has been a deadlock. */
  get hasStalled(): boolean {
    return this.#hasStalled;
  }

  /** Whether another transaction may take a connection. */
  get hasRoom(): boolean {
    return !this.#isKept || this.#transactions < Math.max(1, this.size - 1);
  }

  get #isKept(): boolean {
    return this.#hasStalled || this.#borrowers.size > 0;
  }

  /** Resolves when there is room, or when `stillWaits` has become false. The oldest waiter is woken first. */
  untilRoom(stillWaits: () => boolean): Promise<void> {
    return new Promise((resolve) => {
      const go = (): void => {
        clearInterval(timer);
        this.#waiting.delete(go);
        resolve();
      };
      // A waiter that was woken may not have used the room.
      const timer = setInterval(() => stillWaits() || go(), lookAgainMs);
      this.#waiting.add(go);
    });
  }

  /** Counts a transaction that has its connection. */
  count(end: TransactionEnd): void {
    this.#transactions++;
    end.onEnd(this.#ended);
  }

  readonly #ended = (): void => {
    this.#transactions--;
    if (!this.#isKept && this.#waiting.size === 0) return;
    clearTimeout(this.#stall);
    this.#stall = undefined;
    if (this.hasRoom) this.#waiting.values().next().value?.();
  };

  /** A handler asks the pool for a connection. In a deadlock, `interrupt` must roll that handler back. */
  borrow(
    end: TransactionEnd,
    { store, log, handlerTimeoutMs }: Borrowing,
    interrupt: (error: Error) => void,
  ): void {
    if (this.size === 1)
      return log.warnOnce(
        `A handler uses a pool whose only connection it holds. If it awaits that query, it times out. ${advice}`,
      );
    if (this.#transactions < this.size) return;
    this.#borrowers.add(end);
    end.onEnd(() => this.#borrowers.delete(end));
    if (this.#stall !== undefined) return;
    const givesUpAt = performance.now() + Math.min(longestStallMs, handlerTimeoutMs / 2);
    const look = async (): Promise<void> => {
      // A handler that waits for neither a connection nor a lock is likely only slow, and will free its connection.
      const others = this.#transactions - this.#borrowers.size;
      const isDeadlock =
        others === 0 || performance.now() >= givesUpAt || (await countLockWaiters(store)) >= others;
      if (this.#stall !== stall) return;
      if (!isDeadlock) return void stall.refresh();
      this.#hasStalled = true;
      const text = `Handlers held all connections of the pool, and asked it for more. One of them runs again, and from now on one connection stays free. ${advice}`;
      log.warnOnce(text);
      interrupt(new InboxError("busy", text));
    };
    const stall = (this.#stall = setTimeout(() => void look(), stalledMs));
  }
}
