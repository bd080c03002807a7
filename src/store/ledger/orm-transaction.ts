import { ignore, InboxError } from "../../errors.ts";
import type { Orm } from "../../orm/orm.ts";
import { query, type StoreCore } from "../connection.ts";
import { connectInTime } from "../drivers/connect-in-time.ts";
import { driverFor } from "../drivers/detect.ts";
import type { Driver, DriverConnection } from "../drivers/driver.ts";
import { leaveGoneServers } from "../drivers/gone-server.ts";
import { connectionLost } from "../drivers/pending.ts";
import { userTransaction } from "../drivers/user-transaction.ts";
import type { ConsumerName, Store } from "../store.ts";
import {
  beginTransaction,
  laneTransaction,
  type BeginOptions,
  type IsolationLevel,
  type LaneTransaction,
} from "./lane-transaction.ts";
import { LentClient } from "./lent-client.ts";
import { connectionIn, isFromServer } from "./orm-connection.ts";
import { overhear } from "./overheard.ts";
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
        if (lent === undefined) return await ormTransaction(store, opened, name, options);
        const take = (): Promise<DriverConnection> => connect(this, lent, timeoutMs);
        const connection = await (chain?.next(take) ?? take());
        const ofOrm = lent.isolation?.toLowerCase() as IsolationLevel | undefined;
        const isolation =
          options.isolation === "read committed" ? (ofOrm ?? options.isolation) : options.isolation;
        lent.prepare = options.prepare === true;
        return lentTransaction(
          beginTransaction(store, connection, name, { ...options, isolation }),
          opened,
          lent,
        );
      } catch (error) {
        opened.end(error as Error);
        throw error;
      }
    },
  };
}

/** A transaction that the inbox begins and commits, on a connection that it lends to the ORM. */
function lentTransaction(tx: LaneTransaction, { db, end }: Opened, lent: LentClient): LaneTransaction {
  let throughOrm: ReturnType<typeof connectionIn> | undefined;
  const { query: send, commit, rollback } = tx;
  lent.send = send;
  // A copy of `tx` took 1% of a message's processor time.
  return Object.assign<LaneTransaction, Partial<LaneTransaction>>(tx, {
    db,
    outOfDate: () => lent.outOfDate,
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
      if (lent.outOfDate !== undefined) throw lent.outOfDate;
      end();
      return commit();
    },
    rollback(reason) {
      lent.send = undefined;
      end(new Error("The inbox rolls back."));
      return rollback(reason);
    },
  });
}

const statusSql = "select pg_xact_status($1::text::xid8) as status";

/**
 * A transaction of the inbox that an ORM begins and commits. An ORM does not tell whether the server answered COMMIT or ROLLBACK. So
 * the inbox listens to its client. If it cannot, it asks the server afterwards, by the transaction's id.
 */
async function ormTransaction(
  store: StoreCore,
  { db, client, end, ended }: Opened,
  name: ConsumerName,
  options: BeginOptions,
): Promise<LaneTransaction> {
  const connection = connectionIn(userTransaction(db, "The inbox"));
  const heard = overhear(client);
  // The chain only counts this connection.
  const counted = await options.chain?.next(() => Promise.resolve(connection));
  void ended.then(() => {
    heard?.stop();
    counted?.release();
  });
  if (options.isolation !== "read committed")
    void connection.query(`set transaction isolation level ${options.isolation}`);
  const tx = laneTransaction(store, connection, name, options);
  let id: string | undefined;

  /** Asks for the transaction's id, which also shows that no statement has failed. */
  async function readId(): Promise<string> {
    const { rows } = await connection.query<{ id: string }>("select pg_current_xact_id()::text as id");
    return (id = rows[0]!.id);
  }

  return {
    ...tx,
    db,
    healthy: () =>
      heard?.untroubled() === true ||
      readId().then(
        () => true,
        () => false,
      ),
    async commit() {
      if (heard === undefined && id === undefined) await readId();
      await connection.answered();
      end();
      const failure = await ended;
      // Without an answer, the id does not help: a server that has crashed may give it to another transaction.
      if (failure !== undefined)
        throw isFromServer(failure)
          ? failure
          : new InboxError("commit-unknown", unknownCommit, { cause: failure });
      if (heard !== undefined) {
        if (heard.end() === "COMMIT") return;
        throw heard.end() === "ROLLBACK"
          ? new InboxError("commit-refused", refusedCommit)
          : new InboxError("commit-unknown", unknownCommit);
      }
      const [row] = await query<{ status: string }>(store, statusSql, [id]);
      if (row?.status !== "committed") throw new InboxError("commit-refused", refusedCommit);
    },
    async rollback() {
      end(new Error("The inbox rolls back."));
      await ended;
    },
  };
}

const refusedCommit = "The server rolled back where it should commit: a statement had failed.";
const unknownCommit = "The connection ended before COMMIT was answered.";

interface Opened {
  readonly db: object;
  /** What the ORM sends its statements to, if that is known. */
  readonly client: object | undefined;
  /** Set if the ORM has taken the inbox's client. Then it has sent nothing yet. */
  readonly lent: LentClient | undefined;
  /** Lets the ORM commit, or roll back because of an error. Only the first call counts. */
  end(error?: Error): void;
  /** Resolves when the ORM has ended the transaction, with its error if it had one. */
  readonly ended: Promise<unknown>;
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
