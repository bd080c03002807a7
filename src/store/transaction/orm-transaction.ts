import { ignore } from "../../errors.ts";
import type { Orm } from "../../orm/orm.ts";
import { connectInTime } from "../drivers/connect-in-time.ts";
import { driverFor } from "../drivers/detect.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { leaveGoneServers } from "../drivers/gone-server.ts";
import { connectionLost } from "../drivers/pending.ts";
import { userTransaction } from "../drivers/user-transaction.ts";
import type { Store } from "../store.ts";
import { beginTransaction, type IsolationLevel, type LaneTransaction } from "./lane-transaction.ts";
import { LentClient } from "./lent-client.ts";
import {
  openedTransaction,
  type Opened,
  type OrmTransaction,
  type Supervisor,
} from "./opened-transaction.ts";
import { connectionIn } from "./orm-connection.ts";
import { InboxStatement } from "./own-role.ts";

/** The same store, whose transactions use the ORM's pool if the ORM takes no connection from ours. */
export function storeWith(store: Store, orm: Orm | undefined): Store {
  if (orm === undefined || orm.on !== undefined) return store;
  let checked = false;
  /** For the pool that the ORM named last. After a reconnect, it has another. */
  let driver: Driver | undefined;

  /** `caller`: this store, or one that was made from it with another `connect`. */
  function connect(caller: Store, { pool }: LentClient, timeoutMs: number): Promise<DriverConnection> {
    if (driver?.pool !== pool)
      driver =
        pool === store.driver.pool
          ? store.driver
          : leaveGoneServers(driverFor(pool, { prepare: store.driver.prepares === true }));
    return (driver === store.driver ? caller : driver).connect(timeoutMs);
  }

  return {
    ...store,
    lanePool: {
      pool: orm.pool,
      get maxConnections() {
        return driver?.maxConnections ?? orm.poolUse()?.max;
      },
      demand: () => driver?.demand?.() ?? orm.poolUse()?.demand ?? 0,
    },
    async begin(name, options) {
      const { connectTimeoutMs: timeoutMs, chain } = options;
      // The store checks its schema when it connects.
      if (!checked) (await store.connect(timeoutMs)).release();
      checked = true;
      const opened = await connectInTime(
        () => open(orm, timeoutMs),
        ({ end }) => end(new Error("The transaction came too late.")),
        { timeoutMs },
      );
      const { lent } = opened;
      try {
        if (lent === undefined) return await openedTransaction(store, opened, name, options);
        const take = (): Promise<DriverConnection> => connect(this, lent, timeoutMs);
        const connection = await (chain?.next(take) ?? take());
        const ofOrm = lent.isolation?.toLowerCase() as IsolationLevel | undefined;
        const isolation =
          options.isolation === "read committed" ? (ofOrm ?? options.isolation) : options.isolation;
        return lentTransaction(
          beginTransaction(store, connection, name, { ...options, isolation }),
          { ...opened, lent },
          connection,
        );
      } catch (error) {
        opened.end(error as Error);
        throw error;
      }
    },
  };
}

/** A transaction that the inbox begins and commits, on a connection that it lends to the ORM. */
function lentTransaction(
  tx: LaneTransaction,
  { db, end, lent }: Opened & { readonly lent: LentClient },
  connection: DriverConnection,
): LaneTransaction {
  let supervisor: Supervisor | undefined;
  let throughOrm: ReturnType<typeof connectionIn> | undefined;
  const { query: send, commit, rollback } = tx;
  lent.send = send;
  // A copy of `tx` took 1% of a message's processor time.
  return Object.assign<LaneTransaction, Partial<OrmTransaction>>(tx, {
    db,
    supervise(given) {
      (supervisor = given).inUse?.add(connection);
    },
    sendsAll: () => false,
    query(statement) {
      if (statement instanceof InboxStatement) return send(statement);
      // A handler's values have the types that the ORM gives them, whichever adapter it has.
      throughOrm ??= connectionIn(userTransaction(db, "The inbox"));
      return throughOrm.query(statement.text, statement.values, statement);
    },
    async commit() {
      if (throughOrm !== undefined) await throughOrm.answered();
      if (lent.ended) throw connectionLost(new Error("the ORM was disconnected"));
      lent.send = undefined;
      if (lent.running !== undefined) await lent.running;
      end();
      try {
        await commit();
      } finally {
        supervisor?.inUse?.delete(connection);
      }
    },
    async rollback(reason) {
      lent.send = undefined;
      end(new Error("The inbox rolls back."));
      await rollback(reason);
      supervisor?.inUse?.delete(connection);
    },
  });
}

const open = (orm: Orm, connectTimeoutMs: number): Promise<Opened> =>
  new Promise((resolve, reject) => {
    let lent: LentClient | undefined;
    const ended: Promise<unknown> = Promise.resolve(
      orm.transaction(
        (db, client) =>
          new Promise<void>((commit, rollBack) => {
            const end = (error?: Error): void => (error === undefined ? commit() : rollBack(error));
            // An ORM may call this at once, before `ended` has its value.
            queueMicrotask(() => resolve({ db, client, lent, end, ended }));
          }),
        { connectTimeoutMs, lender: (pool, isolation) => (lent = new LentClient(pool, isolation)) },
      ),
    ).then(ignore, (error: Error) => {
      reject(error);
      return error;
    });
  });
