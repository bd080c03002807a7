import { ignore } from "../../errors.ts";
import type { Connecting, OwnConnections } from "../../orm/orm-kind.ts";
import type { Orm } from "../../orm/orm.ts";
import { connectInTime } from "../drivers/connect-in-time.ts";
import { driverFor } from "../drivers/detect.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { leaveGoneServers } from "../drivers/gone-server.ts";
import { poolOver } from "../drivers/pg/orm-pool.ts";
import { pgDriver } from "../drivers/pg/pg.ts";
import type { LanePool, Store } from "../store.ts";
import { notWanted } from "./lane-transaction.ts";
import { openedTransaction, type Opened } from "./opened-transaction.ts";

/** The same store, whose transactions use the ORM's pool if the ORM takes no connection from ours, or has settings of its own. */
export function storeWith(store: Store, orm: Orm | undefined, warn: (text: string) => void): Store {
  if (orm === undefined) return store;
  if (orm.on === undefined) return openedBy(store, orm);
  const pool = orm.configured();
  if (pool === undefined || pool === store.driver.pool || store.lanePool !== undefined) return store;
  const options = { prepare: store.driver.prepares };
  let driver: Driver;
  try {
    driver =
      "acquire" in pool ? pgDriver(poolOver(pool as OwnConnections), options) : driverFor(pool, options);
  } catch (error) {
    warn(
      `Handlers use the store's connections, without the settings of ${orm.name}'s own. ${(error as Error).message}`,
    );
    return store;
  }
  driver.warnThrough?.(warn);
  const watched = leaveGoneServers(driver);
  return onPool(store, store.guard?.(watched) ?? watched);
}

const databaseSql =
  "select concat(current_database(), ' ', extract(epoch from pg_postmaster_start_time())) as name";

async function databaseOf(connecting: Promise<DriverConnection>): Promise<string | undefined> {
  const connection = await connecting;
  try {
    return (await connection.query<{ name: string }>(databaseSql)).rows[0]?.name;
  } finally {
    connection.release();
  }
}

/** The inbox begins and commits, on a client of the ORM. If that leads to another database, as in a test, the store's pool is used. */
function onPool(store: Store, driver: Driver): Store {
  /** The servers that the store has checked, which it does when it connects. */
  const checked = new Set<string | undefined>();
  let isSame: boolean | undefined;
  return {
    ...store,
    lanePool: driver,
    async connect(given) {
      const timeoutMs = given ?? 5_000;
      isSame ??= (await databaseOf(store.connect(given))) === (await databaseOf(driver.connect(timeoutMs)));
      if (!isSame) return store.connect(given);
      const connection = await driver.connect(timeoutMs);
      const server = connection.server?.();
      if (checked.has(server)) return connection;
      connection.release();
      (await store.connect(given)).release();
      checked.add(server);
      return driver.connect(timeoutMs);
    },
  };
}

/** The ORM begins and commits. */
function openedBy(store: Store, orm: Orm): Store {
  let checked = false;
  const own: LanePool = {
    pool: orm.pool,
    get maxConnections() {
      return orm.poolUse()?.max;
    },
    demand: () => orm.poolUse()?.demand ?? 0,
    locksEach: store.driver.locksEach,
  };
  return {
    ...store,
    lanePool: orm.sharesPool?.(store.driver.pool) === true ? store.driver : own,
    async begin(name, options) {
      const { connectTimeoutMs, shared = false } = options;
      // The store checks its schema when it connects.
      if (!checked) (await store.connect(connectTimeoutMs)).release();
      checked = true;
      const opened = await connectInTime(
        () => open(orm, { connectTimeoutMs, shared }),
        ({ end }) => end(new Error("The transaction came too late.")),
        { timeoutMs: connectTimeoutMs },
      );
      try {
        // The ORM has begun already, but the claim can still be saved.
        if (options.isWanted?.() === false) throw notWanted();
        return await openedTransaction(store, opened, name, options);
      } catch (error) {
        opened.end(error as Error);
        throw error;
      }
    },
  };
}

const open = (orm: Orm, connecting: Connecting): Promise<Opened> =>
  new Promise((resolve, reject) => {
    const ended: Promise<unknown> = Promise.resolve(
      orm.transaction(
        (db, client) =>
          new Promise<void>((commit, rollBack) => {
            const end = (error?: Error): void => (error === undefined ? commit() : rollBack(error));
            // An ORM may call this at once, before `ended` has its value.
            queueMicrotask(() => resolve({ orm, db, client, end, ended }));
          }),
        connecting,
      ),
    ).then(ignore, (error: Error) => {
      reject(error);
      return error;
    });
  });
