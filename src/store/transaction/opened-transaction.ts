import { codeOf, causes, ignore, InboxError } from "../../errors.ts";
import { outsideHandlers } from "../../orm/handler-scope.ts";
import type { Orm } from "../../orm/orm.ts";
import { query, type StoreCore } from "../connection.ts";
import { signalSession } from "../drivers/server-activity.ts";
import { fromOrm } from "../drivers/user-transaction.ts";
import { noteCommitted } from "../effects/requests.ts";
import type { ConsumerName } from "../store.ts";
import { laneTransaction, type BeginOptions, type LaneTransaction } from "./lane-transaction.ts";
import { connectionIn, isFromServer } from "./orm-connection.ts";
import { stopStatement } from "./stop-statement.ts";
import { overhear, type Overheard } from "../drivers/pg/overheard.ts";

/** An ORM's transaction function that waits for the inbox. */
export interface Opened {
  readonly orm: Orm;
  readonly db: object;
  /** What the ORM sends its statements to, if that is known. */
  readonly client: object | undefined;
  /** Lets the ORM commit, or roll back because of an error. Only the first call counts. */
  end(error?: Error): void;
  /** Resolves when the ORM has ended the transaction, with its error if it had one. */
  readonly ended: Promise<unknown>;
}

/** A connection that can be closed while a statement runs on it. */
export interface Closable {
  discard(): void;
}

/** What a transaction on an ORM's pool needs from the code that runs handlers in it. */
export interface Supervisor {
  /** The connection is in this set until the transaction has ended. */
  readonly inUse: Set<Closable> | undefined;
  /** Called if the server has committed, and the ORM has failed afterwards. */
  failedAfterCommit(error: unknown): void;
}

/** A transaction with a `db`. */
export interface OrmTransaction extends LaneTransaction {
  supervise(supervisor: Supervisor): void;
}

const statusSql = "select pg_xact_status($1::text::xid8) as status";

/**
 * A transaction of the inbox that an ORM begins and commits. An ORM does not tell whether the server answered COMMIT or ROLLBACK. So
 * the inbox listens to its client, or to all of its calls. If it cannot, or a call has failed, it asks the server afterwards, by the transaction's id.
 */
export async function openedTransaction(
  store: StoreCore,
  { orm, db, client, end, ended }: Opened,
  name: ConsumerName,
  options: BeginOptions,
): Promise<OrmTransaction> {
  const connection = connectionIn(fromOrm(db, orm));
  const heard = overhear(client);
  const closable: Closable = { discard: () => void close().catch(ignore) };
  let supervisor: Supervisor | undefined;
  // The chain only counts this connection.
  const counted = await options.chain?.next(() => Promise.resolve(connection));
  void ended.then(() => {
    heard?.stop();
    counted?.release();
    supervisor?.inUse?.delete(closable);
  });
  if (options.isolation !== "read committed")
    void connection.query(`set transaction isolation level ${options.isolation}`);
  const tx = laneTransaction(store, connection, name, options);

  /** Closes the connection if it can, and ends the session from outside. If the inbox's role may not do that, the ORM's own may. */
  async function close(): Promise<void> {
    heard?.close();
    const session = tx.session();
    if (session === undefined) return;
    await signalSession(store.driver, "terminate", session).catch(() =>
      orm.transaction(
        async (other) => void (await signalSession(fromOrm(other, orm), "terminate", session)),
        {
          connectTimeoutMs: options.connectTimeoutMs,
          shared: false,
        },
      ),
    );
  }

  /** Throws unless the server says that the transaction is committed. `failure`: the ORM's error. */
  async function askIfCommitted(failure: Error | undefined): Promise<void> {
    // Without an answer, the id does not help: a server that has crashed may give it to another transaction.
    if (failure !== undefined && (!isFromServer(failure) || isShutdown(failure)))
      throw unknownCommit(failure);
    const [row] = await query<{ status: string }>(store, statusSql, [tx.session()?.id]);
    if (row?.status !== "committed") throw failure ?? refusedCommit();
  }

  // Not a spread, which took 1% of a message's processor time with Prisma.
  return Object.assign<
    LaneTransaction,
    Pick<OrmTransaction, "db" | "supervise" | "healthy" | "stop" | "commit" | "rollback">
  >(tx, {
    db,
    supervise(given) {
      supervisor = given;
      given.inUse?.add(closable);
    },
    healthy: () =>
      (heard?.untroubled() ?? orm.untroubled?.(db)) === true ||
      connection.query("select 1").then(
        () => true,
        () => false,
      ),
    // The ORM may be behind a pooler, so nothing is cancelled.
    stop: () => stopStatement({ ended, close }),
    async commit() {
      await connection.answered();
      end();
      const failure = (await ended) as Error | undefined;
      if (heard !== undefined && heard.end() !== "COMMIT") throw notCommitted(heard, failure);
      // The server only answers COMMIT with ROLLBACK after a statement has failed.
      if (heard === undefined && (failure !== undefined || orm.untroubled?.(db) !== true))
        await askIfCommitted(failure);
      noteCommitted(store.schema, tx.requested);
      if (failure !== undefined) supervisor?.failedAfterCommit(failure);
    },
    async rollback() {
      await connection.drain();
      // Inside a nested transaction, TypeORM would only roll back to the savepoint, and then release the connection.
      if (heard?.nested() === true && heard.end() === undefined)
        await outsideHandlers(() => (client as PgClient).query("rollback")).catch(heard.close);
      end(new Error("The inbox rolls back."));
      await ended;
    },
  });
}

interface PgClient {
  query(text: string): Promise<unknown>;
}

/** The ORM's error counts only if the server has answered. Otherwise it may be that of a hook, which hides a lost connection. */
function notCommitted(heard: Overheard, failure: Error | undefined): Error {
  if (heard.end() === "ROLLBACK") return failure ?? refusedCommit();
  return failure !== undefined && heard.justRefused() && isFromServer(failure) && !isShutdown(failure)
    ? failure
    : unknownCommit(failure);
}

/** A server that is going away may have committed first. */
function isShutdown(error: unknown): boolean {
  for (const link of causes(error)) if (codeOf(link).startsWith("57P")) return true;
  return false;
}

const refusedCommit = (): InboxError =>
  new InboxError("commit-refused", "The server rolled back where it should commit: a statement had failed.");

const unknownCommit = (cause: unknown): InboxError =>
  new InboxError("commit-unknown", "The connection ended before COMMIT was answered.", { cause });
