import type { StoreCore } from "./connection.ts";
import type { Driver } from "./drivers/driver.ts";
import type { BeginOptions, LaneTransaction } from "./transaction/lane-transaction.ts";

/** Whose messages an operation is about. */
export interface ConsumerName {
  readonly consumer: string;
  readonly handlerVersion: string;
}

/** What lanes know of the pool that gives them their connections. */
export type LanePool = Pick<Driver, "pool" | "maxConnections" | "demand" | "locksEach">;

/** What `postgres(pool)` returns. Operations are functions that take it first, for example `take` in `queue/take.ts`. */
export interface Store extends StoreCore {
  /** Set if `begin` takes its connections from the pool of an ORM. */
  readonly lanePool?: LanePool;
  /** Set for one of many schemas. Puts the pool of an ORM under the same watch as the store's own. */
  readonly guard?: (driver: Driver) => Driver;
  /** Begins a transaction of the inbox. A method, so that tests can put faults into transactions. */
  begin(name: ConsumerName, options: BeginOptions): Promise<LaneTransaction>;
}
