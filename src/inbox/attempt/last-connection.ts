import { InboxError } from "../../errors.ts";
import type { Log } from "../../observe/log.ts";
import { countLockWaiters } from "../../store/lock-waiters.ts";
import type { LanePool, Store } from "../../store/store.ts";
import type { TransactionEnd } from "./transaction-end.ts";

/** If no transaction of a full pool ends for this long, its handlers may be waiting for each other. */
const stalledMs = 2_000;
const lookAgainMs = 250;

const ofPools = new WeakMap<object, LastConnection>();

interface Borrowing {
  readonly store: Store;
  readonly log: Log;
}

const advice = "Use joined(…), or the db or tx that the handler gets.";

/**
 * Keeps handlers from waiting for a connection that only they can release. If a handler asks its own full pool for a second
 * connection, the next free one goes to no transaction. After a stall, that last connection stays free for good.
 */
export class LastConnection {
  readonly #pool: LanePool;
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
  static of({ lanePool, driver }: Store): LastConnection {
    const pool = lanePool ?? driver;
    const key = pool.pool ?? pool;
    return ofPools.get(key) ?? ofPools.set(key, new LastConnection(pool)).get(key)!;
  }

  /** Whether another transaction may take a connection. */
  get hasRoom(): boolean {
    return !this.#isKept || this.#transactions < Math.max(1, this.#size - 1);
  }

  /** How many connections transactions can count on. */
  get usable(): number {
    return this.#size - (this.#hasStalled ? 1 : 0);
  }

  get #isKept(): boolean {
    return this.#hasStalled || this.#borrowers.size > 0;
  }

  get #size(): number {
    return this.#pool.maxConnections ?? Infinity;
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
  borrow(end: TransactionEnd, { store, log }: Borrowing, interrupt: (error: Error) => void): void {
    if (this.#size === 1)
      return log.warnOnce(
        `A handler uses a pool whose only connection it holds. If it awaits that query, it times out. ${advice}`,
      );
    if (this.#transactions < this.#size) return;
    this.#borrowers.add(end);
    end.onEnd(() => this.#borrowers.delete(end));
    if (this.#stall !== undefined) return;
    const look = async (): Promise<void> => {
      // A handler that waits for neither a connection nor a lock is only slow, and will free its connection.
      const others = this.#transactions - this.#borrowers.size;
      const isDeadlock = others === 0 || (await countLockWaiters(store)) >= others;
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
