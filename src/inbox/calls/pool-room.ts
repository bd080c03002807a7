import type { Store } from "../../store/store.ts";
import { LastConnection } from "../attempt/last-connection.ts";
import type { DeclaredRoute } from "../routing/declared-route.ts";
import type { Share } from "../share.ts";

/** The transactions of one route. */
interface Use {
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

/** A pool of this size has nothing to spare. */
const tinyPool = 2;

/** Returns a route's part of its consumer's pool, or `undefined` if nothing else needs a connection of that pool. */
export function roomOf(
  store: Store,
  share: Share,
  { route, lanes, reserved, isGuest }: Needs,
): RoomOfRoute | undefined {
  const { maxConnections = 0 } = store.driver;
  const forStoring = maxConnections > tinyPool ? reserved : 0;
  if (route?.hasNeighbours !== true && forStoring === 0 && !isGuest) return undefined;
  const last = LastConnection.of(store);
  return share("pool room", () => new PoolRoom(() => last.usable, forStoring)).add(lanes ?? 1, isGuest);
}

/**
 * Keeps the transactions of one route from filling the pool of a consumer. A stall cannot be seen before it has taken its connections, so
 * some always stay free: one for each route that has none now, up to a quarter of the pool. Routes that are guests together leave
 * a quarter of it to the application.
 */
class PoolRoom {
  readonly #size: () => number | undefined;
  readonly #forStoring: number;
  readonly #uses: Use[] = [];
  #count = 0;
  #ofGuests = 0;

  /** `size`: the connections of the pool, if that is known. `forStoring`: how many of them no transaction gets. */
  constructor(size: () => number | undefined, forStoring: number) {
    this.#size = size;
    this.#forStoring = forStoring;
  }

  /** Adds a route. For its first `lanes` connections, it leaves only the connection for storing. */
  add(lanes: number, isGuest: boolean): RoomOfRoute {
    const use: Use = { lanes, isGuest, count: 0, waiting: [] };
    this.#uses.push(use);
    const isFree = (): boolean => use.waiting.length === 0 && this.#allows(use);
    const uses = this.#uses;
    return {
      get isFree() {
        return isFree();
      },
      get isWanted() {
        return uses.some(({ waiting }) => waiting.length > 0);
      },
      take: async () => {
        if (isFree()) this.#note(use, 1);
        else await new Promise<void>((resolve) => use.waiting.push(resolve));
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
    const size = this.#size() ?? Infinity;
    if (use.isGuest && this.#ofGuests >= Math.max(1, Math.floor((3 * size) / 4))) return false;
    const free = size - this.#forStoring - this.#count;
    if (use.count < use.lanes || size <= tinyPool) return free > 0 || this.#forStoring === 0;
    let idle = 0;
    for (const other of this.#uses) if (other.count === 0) idle++;
    return free > Math.min(idle, Math.max(1 - this.#forStoring, Math.floor(size / 4)));
  }

  #note(use: Use, change: number): void {
    use.count += change;
    this.#count += change;
    if (use.isGuest) this.#ofGuests += change;
  }

  /** The route with the fewest transactions goes first. */
  #letIn(): void {
    for (;;) {
      let next: Use | undefined;
      for (const use of this.#uses)
        if (use.waiting.length > 0 && use.count < (next?.count ?? Infinity) && this.#allows(use)) next = use;
      if (next === undefined) return;
      this.#note(next, 1);
      next.waiting.shift()!();
    }
  }
}
