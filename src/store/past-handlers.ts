import { ignore } from "../errors.ts";
import type { Permits } from "../util/permits.ts";
import type { DriverConnection } from "./drivers/driver.ts";
import type { LanePool, Store } from "./store.ts";

/** How long to wait for a full pool. One that is only busy has a connection within this time. */
const patienceMs = 100;
const connectMs = 5_000;

const isFull = (pool: LanePool | undefined): boolean =>
  pool !== undefined && (pool.demand?.() ?? 0) >= (pool.maxConnections ?? Infinity);

/**
 * The same store for work that must not wait for handlers, such as storing a webhook. If the pool stays full, it opens a connection beside
 * the pool, and closes it afterwards. `permits` limits those connections.
 */
export function pastHandlers(store: Store, permits: Permits): Store {
  const { driver } = store;
  if (driver.beside === undefined) return store;

  async function connectBeside(timeoutMs: number | undefined): Promise<DriverConnection> {
    const giveBack = await permits.take();
    const beside = driver.beside!();
    const end = (): void => {
      beside.close();
      giveBack();
    };
    const connection = await beside.driver.connect(timeoutMs ?? connectMs).catch(ignore);
    if (connection === undefined) {
      // The server may allow no more connections.
      end();
      return store.connect(timeoutMs);
    }
    return {
      ...connection,
      release() {
        connection.release();
        end();
      },
      discard(reason) {
        connection.discard(reason);
        end();
      },
    };
  }

  return {
    ...store,
    connect: (timeoutMs) =>
      isFull(driver) || isFull(store.lanePool)
        ? store.connect(patienceMs).catch(() => connectBeside(timeoutMs))
        : store.connect(timeoutMs),
  };
}
