import { InboxError } from "../../errors.ts";
import type { DriverConnection } from "../../store/drivers/driver.ts";
import type { Store } from "../../store/store.ts";
import type { StoreWatch } from "./store-watch.ts";

/**
 * Keeps messages from beginning on a server before the run has looked what that server lacks. Otherwise a lane that was idle during a failover
 * would apply new messages ahead of the lost ones.
 */
export class ServerGate {
  readonly #store: Store;
  readonly #known = new Set<string>();

  constructor(store: Store) {
    this.#store = store;
  }

  /** The store for work that a look follows: the start, and the probes during an outage. */
  learning(): Store {
    return {
      ...this.#store,
      connect: async (timeoutMs) => {
        const connection = await this.#store.connect(timeoutMs);
        this.#learn(connection);
        return connection;
      },
    };
  }

  /** A store that gives no connection during an outage. A new server counts as one, even if no statement has failed. */
  forStoring(watch: StoreWatch): Store {
    return {
      ...this.#store,
      connect: async (timeoutMs) => {
        const connection = await this.#store.connect(timeoutMs);
        if (this.#learn(connection))
          void watch.wait(new Error("Another server answers, or the server was restarted."));
        if (!watch.away()) return connection;
        connection.release();
        throw notYet();
      },
    };
  }

  /** The same for the transactions of handlers only. What follows a failure may use any server. */
  forHandling(watch: StoreWatch): Store {
    const gated = this.forStoring(watch);
    return {
      ...this.#store,
      // Asked here as well, because some ORMs open connections of their own.
      begin: (...given) => (watch.away() ? Promise.reject(notYet()) : gated.begin(...given)),
    };
  }

  /** Returns whether the connection leads to another server than all before it. */
  #learn(connection: DriverConnection): boolean {
    const server = connection.server?.();
    if (!server || this.#known.has(server)) return false;
    return this.#known.add(server).size > 1;
  }
}

const notYet = (): InboxError => new InboxError("store-unavailable", "The database is not back yet.");
