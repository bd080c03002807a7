import { ignore } from "../errors.ts";
import { Permits } from "../util/permits.ts";
import { within } from "../util/within.ts";
import { connectInTime } from "./drivers/connect-in-time.ts";
import type { Driver, DriverConnection } from "./drivers/driver.ts";
import { leaveGoneServers } from "./drivers/gone-server.ts";
import type { LanePool, Store } from "./store.ts";

/** How long to wait for a full pool. One that is only busy has a connection within this time. */
const patienceMs = 100;
const connectMs = 5_000;
/** The spare connection stays open this long after its last use, so that a burst opens it once. */
const idleMs = 1_000;

const isFull = (pool: LanePool | undefined): boolean =>
  pool !== undefined && (pool.demand?.() ?? 0) >= (pool.maxConnections ?? Infinity);

const release = (unused: DriverConnection): void => unused.release();

/** The one connection beside the pool through which a consumer stores messages. */
export class SpareConnection {
  readonly #permit = new Permits(1);
  #beside: { readonly driver: Driver; close(): void } | undefined;
  #timer: NodeJS.Timeout | undefined;

  /**
   * Resolves as `pooled` does, or with the spare connection if that comes first. The server may allow no more connections, so it rejects
   * only when both have failed.
   */
  async race(pooled: Promise<DriverConnection>, driver: Driver): Promise<DriverConnection> {
    if (await within(pooled, this.#beside === undefined ? patienceMs : 0)) return pooled;
    let isWanted = true;
    const spare = connectInTime(() => this.#take(driver, () => isWanted), release, { timeoutMs: connectMs });
    const first = await Promise.any([pooled, spare]).catch(ignore);
    isWanted = false;
    for (const other of [pooled, spare]) other.then((one) => one === first || release(one), ignore);
    return first ?? pooled;
  }

  /** Closes it, unless it is in use. */
  close(): void {
    if (!this.#permit.isFree) return;
    this.#beside?.close();
    this.#beside = undefined;
  }

  async #take(driver: Driver, isWanted: () => boolean): Promise<DriverConnection> {
    const giveBack = await this.#permit.take();
    const end = (): void => {
      giveBack();
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.close(), idleMs).unref();
    };
    try {
      if (!isWanted()) throw new Error("Nobody waits for the spare connection any more.");
      const connection = await (this.#beside ??= watchedBeside(driver)).driver
        .connect(connectMs)
        .catch((error: unknown) => {
          this.#beside!.close();
          throw error;
        });
      return {
        ...connection,
        release: () => (connection.release(), end()),
        discard: (reason) => (connection.discard(reason), end()),
      };
    } catch (error) {
      end();
      throw error;
    }
  }
}

/** If the server goes silent during a statement, only the watch ends the wait. It asks through a connection with the pool's settings. */
function watchedBeside({ beside }: Driver): { readonly driver: Driver; close(): void } {
  const { driver, close } = beside!();
  return { driver: leaveGoneServers({ ...driver, beside: beside! }), close };
}

/** The same store for storing a message, which must not wait for handlers. While the pool is full, it also uses `spare`. */
export function pastHandlers(store: Store, spare: SpareConnection): Store {
  const { driver, lanePool, admission } = store;
  if (driver.beside === undefined) return store;
  return {
    ...store,
    connect(timeoutMs) {
      if (!isFull(driver) && !isFull(lanePool)) return store.connect(timeoutMs);
      const first = spare.race(store.connect(timeoutMs), driver);
      return admission?.own(first) ?? first;
    },
  };
}
