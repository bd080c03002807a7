import { InboxError } from "../../errors.ts";
import type { Log } from "../../observe/log.ts";
import { countLockWaiters } from "../../store/lock-waiters.ts";
import type { LanePool, Store } from "../../store/store.ts";
import type { TransactionEnd } from "../attempt/transaction-end.ts";
import type { DeclaredRoute } from "../routing/declared-route.ts";
import type { Share } from "../share.ts";

/** The routes of one consumer. */
interface Neighbours {
  readonly uses: Use[];
  /** How many connections none of their transactions gets. */
  readonly forStoring: number;
  count: number;
}

/** The transactions of one route. */
interface Use {
  readonly neighbours: Neighbours;
  readonly lanes: number;
  readonly isGuest: boolean;
  count: number;
  readonly waiting: (() => void)[];
}

/** What a route may take of the pool. It works like `Permits`. */
export interface RoomOfRoute {
  /** Whether `take` would not wait. */
  readonly isFree: boolean;
  /** Whether a `take` of any route is waiting. */
  readonly isWanted: boolean;
  /** Resolves with the function that gives the connection back. It may be called twice. */
  take(): Promise<() => void>;
}

interface Needs {
  readonly route: DeclaredRoute | undefined;
  readonly lanes: number | undefined;
  /** How many connections should stay free for storing. */
  readonly reserved: number;
  /** Whether the route must leave a part of the pool to the application. */
  readonly isGuest: boolean;
}

interface Borrowing {
  readonly store: Store;
  readonly log: Log;
  readonly handlerTimeoutMs: number;
}

/** A pool of this size has nothing to spare. */
const tinyPool = 2;
/** If no transaction of a full pool ends for this long, its handlers may be waiting for each other. */
const stalledMs = 2_000;
/** Handlers may also wait for a borrower in the process, as for a cached promise. Only the time shows that. */
const longestStallMs = 10_000;
const lookAgainMs = 250;
const advice = "Use joined(…), or the db or tx that the handler gets.";

const ofPools = new WeakMap<object, PoolRoom>();

/** Returns a route's part of its pool, or `undefined` if nothing else needs a connection of that pool. */
export function roomOf(
  store: Store,
  share: Share,
  { route, lanes = 1, reserved, isGuest }: Needs,
): RoomOfRoute | undefined {
  const { maxConnections = 0 } = store.driver;
  const forStoring = maxConnections > tinyPool ? reserved : 0;
  if (route?.hasNeighbours !== true && forStoring === 0 && !isGuest) return undefined;
  const neighbours = share<Neighbours>("neighbours", () => ({ uses: [], forStoring, count: 0 }));
  return PoolRoom.of(store).add({ neighbours, lanes, isGuest, count: 0, waiting: [] });
}

/**
 * Hands out the connections of one pool to the transactions of all its consumers. A stall cannot be seen before it has taken its
 * connections, so some always stay free:
 * - a quarter of the pool for the application, from the routes that are its guests. Their first transactions leave it one, unless the pool is tiny;
 * - one for each route of the same consumer that has none now, up to a quarter of the pool;
 * - the last one, while a handler asks for a second connection. After a deadlock, it stays free for good.
 */
export class PoolRoom {
  readonly #pool: LanePool;
  /** The routes that wait for their part. */
  readonly #queued = new Set<Use>();
  #ofGuests = 0;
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
  static of({ lanePool, driver }: Store): PoolRoom {
    const pool = lanePool ?? driver;
    const key = pool.pool ?? pool;
    return ofPools.get(key) ?? ofPools.set(key, new PoolRoom(pool)).get(key)!;
  }

  /** Adds a route. For its first `lanes` connections, it leaves only the connection for storing. */
  add(use: Use): RoomOfRoute {
    use.neighbours.uses.push(use);
    const isFree = (): boolean => use.waiting.length === 0 && this.#allows(use);
    const queued = this.#queued;
    return {
      get isFree() {
        return isFree();
      },
      get isWanted() {
        return queued.size > 0;
      },
      take: async () => {
        if (isFree()) this.#note(use, 1);
        else {
          queued.add(use);
          await new Promise<void>((resolve) => use.waiting.push(resolve));
        }
        let isHeld = true;
        return () => {
          if (!isHeld) return;
          isHeld = false;
          this.#note(use, -1);
          this.#letIn();
        };
      },
    };
  }

  #allows(use: Use): boolean {
    const { uses, forStoring, count } = use.neighbours;
    const size = this.#size - (this.#hasStalled ? 1 : 0);
    // A route's first transaction may go beyond the guests' part, so that a slow route stops no other.
    const forPages = this.#size > tinyPool ? 1 : 0;
    const ofGuests = use.count === 0 ? size - forPages : Math.floor((3 * size) / 4);
    if (use.isGuest && this.#ofGuests >= Math.max(1, ofGuests)) return false;
    const free = size - Math.max(forStoring, use.isGuest ? 1 : 0) - count;
    if (use.count < use.lanes || size <= tinyPool) return free > 0 || forStoring === 0;
    let idle = 0;
    for (const other of uses) if (other.count === 0) idle++;
    return free > Math.min(idle, Math.max(1 - forStoring, Math.floor(size / 4)));
  }

  #note(use: Use, change: number): void {
    use.count += change;
    use.neighbours.count += change;
    if (use.isGuest) this.#ofGuests += change;
  }

  /** The route with the fewest transactions goes first. */
  #letIn(): void {
    for (;;) {
      let next: Use | undefined;
      for (const use of this.#queued)
        if (use.count < (next?.count ?? Infinity) && this.#allows(use)) next = use;
      if (next === undefined) return;
      this.#note(next, 1);
      next.waiting.shift()!();
      if (next.waiting.length === 0) this.#queued.delete(next);
    }
  }

  /** Whether another transaction may take a connection. */
  get hasRoom(): boolean {
    return !this.#isKept || this.#transactions < Math.max(1, this.#size - 1);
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
  borrow(
    end: TransactionEnd,
    { store, log, handlerTimeoutMs }: Borrowing,
    interrupt: (error: Error) => void,
  ): void {
    if (this.#size === 1)
      return log.warnOnce(
        `A handler uses a pool whose only connection it holds. If it awaits that query, it times out. ${advice}`,
      );
    if (this.#transactions < this.#size) return;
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
