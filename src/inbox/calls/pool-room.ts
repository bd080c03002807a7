import type { Store } from "../../store/store.ts";
import type { DeclaredRoute } from "../routing/declared-route.ts";
import type { Share } from "../share.ts";
import { DeadlockWatch } from "./deadlock-watch.ts";
import { mayTakeConnection, tinyPool, type ConsumerFacts, type RouteFacts } from "./pool-rule.ts";

/** The routes of one consumer. */
interface Neighbours extends ConsumerFacts {
  count: number;
  idleRoutes: number;
}

/** The transactions of one route. */
interface Use extends RouteFacts {
  readonly neighbours: Neighbours;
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
  readonly route: DeclaredRoute;
  readonly lanes: number | undefined;
  /** How many connections should stay free for storing. */
  readonly reserved: number;
  /** Whether the route must leave a part of the pool to the application. */
  readonly isGuest: boolean;
}

const ofPools = new WeakMap<DeadlockWatch, PoolRoom>();

/** Returns a route's part of its pool, or `undefined` if nothing else needs a connection of that pool. */
export function roomOf(
  store: Store,
  share: Share,
  { route, lanes = 1, reserved, isGuest }: Needs,
): RoomOfRoute | undefined {
  const { maxConnections = 0 } = store.driver;
  const forStoring = maxConnections > tinyPool ? reserved : 0;
  if (!route.hasNeighbours && forStoring === 0 && !isGuest) return undefined;
  const neighbours = share<Neighbours>("neighbours", () => ({ forStoring, count: 0, idleRoutes: 0 }));
  return PoolRoom.of(store).add({ neighbours, lanes, isGuest, count: 0, waiting: [] });
}

/** Counts the transactions of all routes on one pool, and queues those for which `mayTakeConnection` says no. */
class PoolRoom {
  readonly #watch: DeadlockWatch;
  /** The routes that wait for their part. */
  readonly #queued = new Set<Use>();
  #ofGuests = 0;

  private constructor(watch: DeadlockWatch) {
    this.#watch = watch;
  }

  /** Returns that of the pool in which a store's handlers run. All consumers on a pool share it. */
  static of(store: Store): PoolRoom {
    const watch = DeadlockWatch.of(store);
    return ofPools.get(watch) ?? ofPools.set(watch, new PoolRoom(watch)).get(watch)!;
  }

  /** Adds a route. */
  add(use: Use): RoomOfRoute {
    use.neighbours.idleRoutes++;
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
    const { size, hasStalled } = this.#watch;
    return mayTakeConnection({ size, hasStalled, ofGuests: this.#ofGuests }, use.neighbours, use);
  }

  #note(use: Use, change: number): void {
    if (use.count === 0) use.neighbours.idleRoutes--;
    use.count += change;
    if (use.count === 0) use.neighbours.idleRoutes++;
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
}
