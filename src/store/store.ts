import type { Message } from "../message/message.ts";
import type { connectionOver, StoreCore } from "./connection.ts";
import type { Driver, DriverConnection } from "./drivers/driver.ts";
import type { BeginOptions, LaneTransaction } from "./transaction/lane-transaction.ts";

/** Whose messages an operation is about. */
export interface ConsumerName {
  readonly consumer: string;
  readonly handlerVersion: string;
}

/** What lanes know of the pool that gives them their connections. */
export type LanePool = Pick<Driver, "pool" | "maxConnections" | "demand" | "brief" | "locksEach">;

/** Runs the check of `guardStore` for a connection that the store has not made itself. */
export interface Admission {
  /** Resolves with the connection. If it rejects, it has given the connection back. */
  own(connecting: Promise<DriverConnection>): Promise<DriverConnection>;
  /** Checks inside the transaction of a caller. */
  joined(query: Parameters<typeof connectionOver>[1]): Promise<void>;
}

// TypeScript cannot hide a member that programs may still read. `@deprecated` makes editors strike it out and list it last.

/** The inbox's tables in one schema, from `consumer.store()` or `postgres(pool)`. Pass it on, for example to `createAdmin`. */
export interface Store extends StoreCore {
  /** @deprecated Internal. */
  readonly driver: StoreCore["driver"];
  /** @deprecated Internal. */
  readonly sealer: StoreCore["sealer"];
  /** @deprecated Internal. */
  connect(timeoutMs?: number): Promise<DriverConnection>;
  /** @deprecated Internal. Set if a check must pass before the store is used. */
  readonly admission?: Admission;
  /** @deprecated Internal. Set if `begin` takes its connections from the pool of an ORM. */
  readonly lanePool?: LanePool;
  /** @deprecated Internal. Set for one of many schemas. Puts the pool of an ORM under the same watch as the store's own. */
  readonly guard?: (driver: Driver) => Driver;
  /** @deprecated Internal. Set for one of many schemas. The schema that the function `schema` names for a message, or `undefined` if it names none. */
  readonly schemaFor?: (message: Pick<Message, "tenant" | "producer" | "id" | "key">) => string | undefined;
  /** @deprecated Internal. Begins a transaction of the inbox. A method, so that tests can put faults into transactions. */
  begin(name: ConsumerName, options: BeginOptions): Promise<LaneTransaction>;
}
