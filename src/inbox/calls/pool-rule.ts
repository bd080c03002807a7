/** A pool of this size has nothing to spare. */
export const tinyPool = 2;

/** The pool, as all its consumers see it. */
export interface PoolFacts {
  /** Its `max`, or `Infinity` if the driver does not tell. */
  readonly size: number;
  /** Whether its handlers have once been in a deadlock. One connection then stays free for good. */
  readonly hasStalled: boolean;
  /** The open transactions of all routes that share the pool with the application's pages. */
  readonly ofGuests: number;
}

/** The consumer whose route asks. */
export interface ConsumerFacts {
  /** The open transactions of all its routes. */
  readonly count: number;
  /** How many of its routes have no transaction now. */
  readonly idleRoutes: number;
  /** How many connections must stay free, so that a webhook can be stored while the handlers hang. */
  readonly forStoring: number;
}

/** The route that asks. */
export interface RouteFacts {
  /** Its open transactions. */
  readonly count: number;
  /** How many transactions it may have without regard to the other routes. */
  readonly lanes: number;
  /** Whether it must leave a part of the pool to the application's pages. */
  readonly isGuest: boolean;
}

/**
 * Decides whether a route may begin another transaction. A handler that hangs cannot be recognized before it has its connection, and cannot
 * give it back afterwards. So the connections that others will need stay free from the start:
 * - a quarter of the pool for the application, if the route is its guest;
 * - those for storing webhooks;
 * - one for each idle route of the same consumer, up to a quarter of the pool.
 */
export function mayTakeConnection(pool: PoolFacts, consumer: ConsumerFacts, route: RouteFacts): boolean {
  const usable = pool.size - (pool.hasStalled ? 1 : 0);
  if (route.isGuest) {
    // A route's first transaction may use all but one connection of the application's quarter. Otherwise one slow route would stop the others.
    const forPages = pool.size > tinyPool ? 1 : 0;
    const mostOfGuests = route.count === 0 ? usable - forPages : Math.floor((3 * usable) / 4);
    if (pool.ofGuests >= Math.max(1, mostOfGuests)) return false;
  }
  const free = usable - Math.max(consumer.forStoring, route.isGuest ? 1 : 0) - consumer.count;
  // Within its lanes, a route leaves only the connections for storing. If there are none, it may also wait in the pool's own queue.
  if (route.count < route.lanes || usable <= tinyPool) return free > 0 || consumer.forStoring === 0;
  const mostForIdle = Math.max(1 - consumer.forStoring, Math.floor(usable / 4));
  return free > Math.min(consumer.idleRoutes, mostForIdle);
}
