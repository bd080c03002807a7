import { hasCode, ignore, InboxError } from "../errors.ts";
import type { Hidden } from "../message/hidden.ts";
import { noJitSql, type Driver, type DriverConnection } from "./drivers/driver.ts";
import { byIndexMark } from "./drivers/kept-plans.ts";
import type { DeclaredHistories } from "./history/destination-history.ts";
import { inSchema } from "./in-schema.ts";
import type { RouteName } from "./queue/route-names.ts";
import type { Sealer } from "./sealer.ts";

/** Where the inbox's tables are, and how bodies in them are encrypted. */
export interface StoreFacts {
  /** The schema, as given to `inbox migrate`. */
  readonly schema: string;
  readonly sealer: Sealer;
  /** Internal. What the consumer that has made this store hides from operators. */
  readonly hidden?: Hidden | undefined;
  /** Internal. The `echoPattern` of the fields that its reader must not see in what destinations have answered. */
  readonly hiddenEcho?: RegExp | undefined;
  /** The routes of the declared consumer that has made this store. */
  readonly routes?: readonly RouteName[] | undefined;
  /** For a command about one of that consumer's destinations: the producers whose effects a filter selects, unless it names one. */
  readonly onlyProducers?: readonly string[] | undefined;
  /** The histories of that consumer's destinations. */
  readonly histories?: DeclaredHistories | undefined;
}

/** What `postgres(pool)` gives to every operation. */
export interface StoreCore extends StoreFacts {
  readonly driver: Driver;
  /** Takes a connection from the pool and checks the schema on first use. `timeoutMs`: default as `connectTimeoutMs` says. */
  connect(timeoutMs?: number): Promise<DriverConnection>;
  /** @deprecated Internal. Resolves with `schema-missing` if lost tables explain this error. `connect` then rejects until they are back. */
  lossBehind?(error: unknown): Promise<InboxError | undefined>;
}

/** Runs the store's statements: on a connection of the pool, or in a transaction that someone else opened. */
export interface Connection extends StoreFacts {
  /**
   * Sends a constant statement, see `inSchema`, and resolves with its rows. `undefined` stands for null in the rows and in the
   * values. Statements run in the order of the calls. You need not wait for one inside `transaction`: if it fails, the commit
   * fails. If a function's caller may not wait for it, the function must return this promise itself. A promise made from it, such
   * as that of an async function, would end the process if it rejected.
   */
  rows<Row>(sql: string, values?: readonly unknown[]): Promise<Row[]>;
}

type Query = <Row>(text: string, values?: readonly unknown[]) => Promise<{ readonly rows: Row[] }>;

/** A connection over anything that runs statements. */
export const connectionOver = ({ schema, sealer }: StoreFacts, query: Query): Connection => ({
  schema,
  sealer,
  rows<Row>(sql: string, values?: readonly unknown[]): Promise<Row[]> {
    const answer = query<Row>(inSchema(sql, schema), values).then(({ rows }) => withoutNulls(rows));
    answer.catch(ignore);
    return answer;
  },
});

function withoutNulls<Row>(rows: Row[]): Row[] {
  for (const row of rows as Record<string, unknown>[]) {
    for (const column in row) if (row[column] === null) row[column] = undefined;
  }
  return rows;
}

/**
 * Runs `use` with a connection of its own. Runs it again after a deadlock or a serialization failure, which happens if a role has
 * serializable as its default. `use` must be one statement or one transaction, so that nothing of it remains then.
 */
export async function withDriverConnection<T>(
  store: StoreCore,
  use: (connection: DriverConnection) => Promise<T>,
): Promise<T> {
  const briefUse = store.driver.brief?.add();
  try {
    return await withRetries(store, use);
  } finally {
    briefUse?.end();
  }
}

async function withRetries<T>(
  store: StoreCore,
  use: (connection: DriverConnection) => Promise<T>,
): Promise<T> {
  for (let triesLeft = 20; ; triesLeft--) {
    const connection = await store.connect();
    try {
      const style = (await connection.dateStyle?.()) ?? "ISO";
      // Only times in the ISO style can be read. The setting is the application's, so it is put back.
      const isOther = !style.startsWith("ISO");
      if (isOther) await connection.query("set DateStyle = ISO");
      const result = await use(connection);
      if (isOther)
        await connection
          .query("select set_config('DateStyle', $1::text, false)", [style])
          .catch(() => connection.discard());
      connection.release();
      return result;
    } catch (error) {
      connection.discard();
      if (triesLeft === 0 || !(hasCode(error, "40001") || hasCode(error, "40P01")))
        throw (await store.lossBehind?.(error)) ?? error;
    }
  }
}

/**
 * The same tables through a connection of its own, so that no user of the pool waits for it. Through the pool if the driver cannot open
 * one, or the server refuses it. `close` ends the connection.
 */
export function besidePool(store: StoreCore): { readonly store: StoreCore; close(): void } {
  const own = store.driver.beside?.();
  if (own === undefined) return { store, close: ignore };
  const { driver, close } = own;
  let refused = false;
  const connect = async (timeoutMs = 10_000): Promise<DriverConnection> => {
    if (refused) return store.connect(timeoutMs);
    return driver.connect(timeoutMs).catch(() => {
      refused = true;
      return store.connect(timeoutMs);
    });
  };
  return { store: { ...store, driver, connect }, close };
}

/** Turns the error of a table that the role may not read into no rows. Throws any other error. */
export function noneIfForbidden(error: unknown): never[] {
  if (hasCode(error, "42501")) return [];
  throw error;
}

/** The only value of a statement's only row; `undefined` without a row. */
export async function onlyValue<Value>(rows: Promise<readonly unknown[]>): Promise<Value> {
  const [row] = await rows;
  return Object.values(row ?? {})[0] as Value;
}

/** The texts in one column of a statement's rows. */
export const columnOf = async (name: string, rows: Promise<readonly unknown[]>): Promise<string[]> =>
  (await rows).map((row) => (row as Record<string, string>)[name]!);

/** Makes a function that runs one statement with settings of its own, and adds `mark` to that statement. */
const queryWith =
  (settings: string, mark = "") =>
  <Row>(store: StoreCore, text: string, values?: readonly unknown[]): Promise<Row[]> =>
    withDriverConnection(store, (connection) => {
      const sql = text + mark;
      if (connection.sharesTransaction !== true)
        return inOneTransaction(connection, "begin", () => {
          if (settings !== noJitSql) void connection.query(settings);
          return over(store, connection).rows<Row>(sql, values);
        });
      void connection.query(settings);
      return over(store, connection).rows<Row>(sql, values);
    });

/** Runs one statement on a connection of its own. Resolves when it is committed. */
export const query = queryWith(noJitSql);

/** As `queryByIndex`, for a statement that runs several times a second and takes longer to plan than to run. Each session plans it once. */
export const queryOften = queryWith(
  `${noJitSql}, set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
       set_config('plan_cache_mode', 'force_generic_plan', true)`,
  byIndexMark,
);

// A role may have another default. After waiting for a lock, the next statement must see what was committed meanwhile.
const begin = "begin isolation level read committed";
/**
 * As `noJitSql`, but it takes no snapshot, so that `set transaction` may follow. By its comment, the certification tells the store's own
 * transactions from those of a handler.
 */
export const noJit = "set local jit = off /* store */";

/** Makes a `query` that first changes a setting of the planner, and adds `mark` to its statement. */
const queryAfter =
  (setting: string, mark = ""): typeof query =>
  (store, sql, values) =>
    committed(store, (connection) => {
      void connection.rows(setting);
      return connection.rows(sql + mark, values);
    });

/**
 * Runs one statement that finds its rows by indexes. Left alone, PostgreSQL reads a whole table if it expects to meet the first rows soon,
 * and then there may be none.
 */
export const queryByIndex = queryAfter("set local enable_seqscan = off", byIndexMark);

/**
 * Runs one statement whose `order by` selects an index. On a table that it takes for empty, PostgreSQL could read all of another index
 * instead, and sort the rows. `enable_sort` does not cover the incremental sort that follows an index with the same first column.
 */
export const queryWithoutSort = queryAfter(
  "select set_config('enable_sort', 'off', true), set_config('enable_incremental_sort', 'off', true)",
);

/** The same for a statement whose index gives only the first columns of its order. An incremental sort lets it stop at its limit. */
export const queryWithoutFullSort = queryAfter("select set_config('enable_sort', 'off', true)");

/**
 * Runs `work` in a transaction. Resolves with its answer once that is committed. If the answer is `undone(value)`, the
 * transaction is rolled back and the answer is the value.
 */
export const transaction = <T>(
  store: StoreCore,
  work: (connection: Connection) => Promise<T | Undone<T>>,
): Promise<T> =>
  withDriverConnection(store, async (connection) => {
    void connection.query(begin);
    void connection.query(noJit);
    // Many statements are not awaited. If one of them fails, only its error tells whether to try again.
    let failure: unknown;
    const noting: Query = <Row>(text: string, values?: readonly unknown[]) => {
      const sent = connection.query<Row>(text, values);
      sent.catch((error: unknown) => (failure ??= error));
      return sent;
    };
    const answer = await work(connectionOver(store, noting));
    if (answer instanceof Undone) {
      await connection.query("rollback");
      return answer.value;
    }
    await commit(connection, () => failure);
    return answer;
  });

/** A transaction at read committed whose statements are sent together with its commit. So `send` must not wait between them. */
export const committed = <T>(store: StoreCore, send: (connection: Connection) => Promise<T>): Promise<T> =>
  withDriverConnection(store, (connection) =>
    inOneTransaction(connection, begin, () => send(over(store, connection))),
  );

/** The same for one statement. */
export const queryCommitted = <Row>(
  store: StoreCore,
  sql: string,
  values: readonly unknown[],
): Promise<Row[]> => committed(store, (connection) => connection.rows<Row>(sql, values));

async function inOneTransaction<T>(
  connection: DriverConnection,
  first: string,
  send: () => Promise<T>,
): Promise<T> {
  void connection.query(first);
  void connection.query(noJit);
  const answer = send();
  const committing = commit(connection);
  // Also after an error: postgres.js cannot reconnect a connection that was closed with the commit still unwritten.
  await committing.catch(ignore);
  const rows = await answer;
  await committing;
  return rows;
}

class Undone<T> {
  readonly value: T;
  constructor(value: T) {
    this.value = value;
  }
}

/** The answer of a `transaction` that is to be rolled back. */
export const undone = <T>(value: T): Undone<T> => new Undone(value);

const over = (store: StoreFacts, connection: DriverConnection): Connection =>
  connectionOver(store, (text, values) => connection.query(text, values));

async function commit(connection: DriverConnection, cause?: () => unknown): Promise<void> {
  const { command } = await connection.query("commit");
  if (command === "COMMIT") return;
  throw new InboxError(
    "commit-refused",
    "The server answered COMMIT with ROLLBACK: a statement had failed.",
    { cause: cause?.() },
  );
}
