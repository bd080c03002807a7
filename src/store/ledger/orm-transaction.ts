import { causes, codeOf, hasCode, ignore, InboxError } from "../../errors.ts";
import { outsideHandlers } from "../../orm/handler-scope.ts";
import type { Orm } from "../../orm/orm.ts";
import { query, type StoreCore } from "../connection.ts";
import { connectInTime } from "../drivers/connect-in-time.ts";
import type { DriverConnection } from "../drivers/driver.ts";
import { connectionLost } from "../drivers/pending.ts";
import { userTransaction, type UserTransaction } from "../drivers/user-transaction.ts";
import type { QueryResult, RowFormat } from "../statement.ts";
import type { ConsumerName, Store } from "../store.ts";
import { laneTransaction, type BeginOptions, type LaneTransaction } from "./lane-transaction.ts";

/** The same store, whose transactions are opened by the ORM if it takes no connection of ours. */
export const storeWith = (store: Store, orm: Orm | undefined): Store =>
  orm === undefined || orm.on !== undefined
    ? store
    : { ...store, begin: (name, options) => ormTransaction(store, orm, name, options) };

const statusSql = "select pg_xact_status($1::text::xid8) as status";

/**
 * A transaction of the inbox that an ORM begins and commits, because the ORM takes no connection of ours. An ORM does not
 * tell whether the server answered COMMIT or ROLLBACK. So the server is asked afterwards, by the transaction's id.
 */
async function ormTransaction(
  store: StoreCore,
  orm: Orm,
  name: ConsumerName,
  options: BeginOptions,
): Promise<LaneTransaction> {
  const { db, end, ended } = await connectInTime(
    () => open(orm, options.connectTimeoutMs),
    ({ end }) => end(new Error("The transaction came too late.")),
    { timeoutMs: options.connectTimeoutMs },
  );
  const connection = connectionIn(userTransaction(db, "The inbox"));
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
      readId().then(
        () => true,
        () => false,
      ),
    async commit() {
      const written = id ?? (await readId());
      await connection.answered();
      end();
      const failure = await ended;
      // Without an answer, the id does not help: a server that has crashed may give it to another transaction.
      if (failure !== undefined)
        throw isFromServer(failure)
          ? failure
          : new InboxError("commit-unknown", unknownCommit, { cause: failure });
      const [row] = await query<{ status: string }>(store, statusSql, [written]);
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
  /** Lets the ORM commit, or roll back because of an error. Only the first call counts. */
  end(error?: Error): void;
  /** Resolves when the ORM has ended the transaction, with its error if it had one. */
  readonly ended: Promise<unknown>;
}

const open = (orm: Orm, connectTimeoutMs: number): Promise<Opened> =>
  new Promise((resolve, reject) => {
    const ended: Promise<unknown> = Promise.resolve(
      orm.transaction(
        (db) =>
          new Promise<void>((commit, rollBack) => {
            const end = (error?: Error): void => (error === undefined ? commit() : rollBack(error));
            // An ORM may call this at once, before `ended` has its value.
            queueMicrotask(() => resolve({ db, end, ended }));
          }),
        connectTimeoutMs,
      ),
    ).then(ignore, (error: Error) => {
      reject(error);
      return error;
    });
  });

/** The ORM's transaction as a connection: one statement after another. */
function connectionIn(
  tx: UserTransaction,
): DriverConnection & { /** Waits for all statements. */ answered(): Promise<void> } {
  const listeners: ((error: Error) => void)[] = [];
  let last: Promise<unknown> = Promise.resolve();
  let lost: InboxError | undefined;
  /** The error of a statement of which the server may know nothing, so that it would commit without it. */
  let doubtful: unknown;

  async function send<Row>(text: string, values: readonly unknown[] | undefined): Promise<QueryResult<Row>> {
    if (lost !== undefined) throw lost;
    try {
      return { command: "", ...(await outsideHandlers(() => tx.query<Row>(text, values))) };
    } catch (error) {
      if (isFromServer(error)) throw error;
      doubtful ??= error;
      if (error instanceof TypeError || error instanceof RangeError) throw error;
      // The ORM may only have failed to convert a value. That is the message's fault, and must use up an attempt.
      if (await outsideHandlers(() => tx.query("select 1")).then(() => true, isAborted)) throw error;
      lost = connectionLost(error);
      for (const listener of listeners) listener(lost);
      throw lost;
    }
  }

  return {
    query<Row>(text: string, values?: readonly unknown[], format?: RowFormat) {
      const answer =
        (format?.rowMode ?? format?.types) === undefined
          ? last.then(() => send<Row>(text, values))
          : Promise.reject(
              new TypeError("The ORM opened this transaction, so use `db` for rowMode and types."),
            );
      last = Promise.allSettled([last, answer]);
      return answer;
    },
    async answered() {
      await last;
      if (doubtful !== undefined) throw lost ?? doubtful;
    },
    status: () => (lost === undefined ? "unknown" : "lost"),
    onLost(listener) {
      if (lost === undefined) listeners.push(listener);
      else listener(lost);
    },
    release: ignore,
    discard: ignore,
  };
}

const isAborted = (error: unknown): boolean => hasCode(error, "25P02");

/** Whether an error has an SQLSTATE. Prisma's own codes begin with P1 to P6. */
function isFromServer(error: unknown): boolean {
  for (const link of causes(error)) if (/^(?=.*\d)(?!P[1-9])[0-9A-Z]{5}$/.test(codeOf(link))) return true;
  return false;
}
