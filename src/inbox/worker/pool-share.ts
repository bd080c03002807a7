import type { LanePool } from "../../store/store.ts";

/** Those who work on each pool now. */
const sharesOfPools = new WeakMap<object, Set<PoolShare>>();

/** How long a connection stays free after someone else has needed it, in milliseconds. */
const rememberMs = 50;

/** Larger pools together often allow more connections than the server has, so their locks cannot be counted on. */
const mostConnections = 10;

/** The default of `max_locks_per_transaction`, until the server has told its own. */
const usualLocksEach = 64;

/**
 * Decides how many lanes a run may use: `lanes`, and up to `mostLanes` while the pool has connections that neither the application nor
 * another run needs. If the pool is too small for all busy runs, they divide it, and each keeps one lane. One connection stays free.
 */
export class PoolShare {
  /** How many connections its lanes have, or have asked for. */
  connections = 0;
  readonly #driver: LanePool;
  readonly #least: number;
  readonly #most: number;
  readonly #shares: Set<PoolShare>;
  #users = 0;
  #allowed = 0;
  #allowedAt = -Infinity;

  constructor(
    driver: LanePool,
    { lanes, mostLanes }: { readonly lanes: number; readonly mostLanes: number },
  ) {
    this.#driver = driver;
    this.#least = lanes;
    this.#most = mostLanes;
    this.#shares = sharesOfPools.getOrInsert(driver.pool ?? driver, new Set());
  }

  /** Makes other runs leave room for this one, until the returned function is called. */
  reserve(): () => void {
    let reserved = true;
    this.#users++;
    this.#shares.add(this);
    return () => {
      if (reserved && --this.#users === 0) this.#shares.delete(this);
      reserved = false;
    };
  }

  /**
   * How many keys the run may lock at a time. PostgreSQL has one table for the locks of all connections, so the run may use the shares of its
   * part of the pool, or of its `lanes` and the free connection.
   *
   * For each connection of its pool, up to ten, the inbox allows itself `max_locks_per_transaction` plus 32 locks, which is 960 by default.
   * Routes on one pool divide those, but each gets at least 96 for each lane, plus another 96. Separate pools add up: ten pools of ten take
   * up to 9,600 locks. The table's nominal size is `max_locks_per_transaction` times `max_connections`. Raising the former helps little
   * against "out of shared memory", because the inbox then takes more locks too. A correction or a renamed consumer locks each key under
   * each name, so fewer of its keys fit.
   */
  locks(lanes: number): number {
    const runs = this.#shares.size + (this.#shares.has(this) ? 0 : 1);
    const part = Math.floor(Math.min(this.#driver.maxConnections ?? 0, mostConnections) / runs);
    const each = this.#driver.locksEach?.() || usualLocksEach;
    // The table of a default server takes twice its nominal 6,400 locks. Half of that extra room stays free, even if every connection belongs to a run.
    return Math.floor(each + Math.min(each, usualLocksEach) / 2) * Math.max(part, lanes + 1);
  }

  lanes(): number {
    if (this.#most === this.#least) return this.#least;
    let ofLanes = this.connections;
    let reserved = 0;
    let busyRuns = 1;
    for (const other of this.#shares) {
      if (other === this) continue;
      ofLanes += other.connections;
      if (other.connections > 0) busyRuns++;
      reserved += Math.max(other.#least, other.connections);
    }
    // If the driver does not tell, the application gets one more.
    const demand = this.#driver.demand?.();
    // Takes, claims and the storing of messages use the connection that stays free. In a backlog they never stop, and would cost lanes.
    const ofApplication =
      demand === undefined ? 1 : Math.max(0, demand - ofLanes - (this.#driver.brief?.count ?? 0));
    const spare = (this.#driver.maxConnections ?? 0) - 1 - ofApplication;
    // A webhook's handler needs its connection only once, so no lane need wait after its end.
    const ofCalls = demand === undefined ? 0 : Math.min(ofApplication, this.#driver.brief?.handlers ?? 0);
    const room = spare - reserved + ofCalls;
    const now = performance.now();
    if (room <= this.#allowed || now - this.#allowedAt > rememberMs) {
      this.#allowed = room;
      this.#allowedAt = now;
    }
    // A busy application does not take the last lanes.
    const forAll = Math.max(this.#least, spare);
    const part = Math.min(this.#least, Math.floor(forAll / busyRuns), forAll - (ofLanes - this.connections));
    return Math.max(1, part, Math.min(this.#most, this.#allowed - ofCalls));
  }
}
