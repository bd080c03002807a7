import type { BriefUses } from "./brief-uses.ts";
import type { Query } from "../../message/query.ts";
import type { HandlerFormat, QueryResult } from "../statement.ts";

/**
 * What the store needs from a PostgreSQL driver. Each adapter is a file in this folder, and
 * `test/store/drivers/contract.ts` runs the same tests against all of them.
 */
export interface Driver {
  readonly name: string;
  /** Whether it may prepare statements under names. */
  readonly prepares?: boolean;
  /** How many connections the pool can give; `undefined` if that is unknown. */
  readonly maxConnections: number | undefined;
  /** The same object for all drivers of one pool. */
  readonly pool?: object;
  /** How many connections of the pool are in use or asked for. Missing if the driver does not tell. */
  demand?(): number;
  /** The part of that demand which the inbox's own statements make. */
  readonly brief?: BriefUses | undefined;
  /** The server's `max_locks_per_transaction`, once a connection has told it. */
  readonly locksEach?: (() => number | undefined) | undefined;
  /** The database that the latest connection has led to. */
  readonly database?: (() => DatabaseName | undefined) | undefined;
  /** Says where the driver's warnings go. It may repeat them. */
  warnThrough?(warn: (text: string) => void): void;
  /**
   * Takes a connection from the pool. Throws `store-unavailable` after `timeoutMs`. A connection that arrives
   * later goes back to the pool.
   */
  connect(timeoutMs: number): Promise<DriverConnection>;
  /**
   * Listens for NOTIFY on a separate connection until the returned function is called. `channel` is a plain
   * name. Rejects if it gets no connection, and calls `onLost` if it loses it. Missing if the driver cannot
   * open such a connection.
   */
  listen?(
    channel: string,
    onNotification: (payload: string) => void,
    onLost: () => void,
  ): Promise<() => void>;
  /**
   * A driver with one connection beside the pool, which it opens when it is needed, until `close` is called. Missing
   * if the driver cannot open such a connection.
   */
  beside?(): { readonly driver: Driver; close(): void };
  /** As `beside`, for a driver that must load its package first. Resolves with `undefined` if it cannot. Only lookups use it. */
  loadBeside?(): Promise<DriverBeside | undefined>;
  /** Runs the queries of `verify`, `principal` and `endpoint`. Set for the driver of a store. See `Lookups`. */
  readonly lookups?: { queryOf(caller: string): Query; close(): Promise<void> };
  /**
   * Ends the sessions that keep a webhook from being stored: their statement has waited for a lock for seconds.
   * Never rejects. It cannot find them behind a pooler.
   */
  readonly endStalled?: () => Promise<void>;
}

/** A driver with one connection beside a pool. */
export interface DriverBeside {
  readonly driver: Driver;
  close(): void | Promise<void>;
}

/** Tells one database from all others. `server`: the time at which its server started. */
export interface DatabaseName {
  readonly name: string;
  readonly server: string;
}

/**
 * Turns JIT off until the end of the transaction. PostgreSQL compiles a statement whose estimated cost is high, which takes up to
 * seconds, and none of the inbox's statements gains that back.
 */
export const noJitSql = "select set_config('jit', 'off', true)";

export type TransactionStatus = "idle" | "open" | "failed" | "lost" | "unknown";

/**
 * One connection, with one user at a time. It never moves to another server connection: once it is lost, every
 * `query` rejects with `connection-lost`, even if the driver has reconnected.
 */
export interface DriverConnection {
  /**
   * Sends a statement. Statements run in the order of the calls. Never throws synchronously, and a rejection
   * that is not awaited does not end the process. Errors of the server arrive as the driver made them, with the
   * SQLSTATE in `code`. If the connection is lost, it rejects with `connection-lost`, whose cause is the
   * driver's error. A statement without `format` is the inbox's own: the application's type parsers do not read its rows.
   *
   * Statements behind a BEGIN run only if it succeeded. If it fails, the connection counts as lost.
   */
  query<Row = Record<string, unknown>>(
    text: string,
    values?: readonly unknown[],
    format?: HandlerFormat,
  ): Promise<QueryResult<Row>>;
  /**
   * Whether all statements so far are certain to reach the server. One that the driver refuses, for example because it cannot convert a
   * value, does not abort the transaction. Missing if the driver cannot know before it has the answers.
   */
  readonly sendsAll?: (() => boolean) | undefined;
  /** Names the server process at the other end. Empty: none has answered yet. `undefined`: a pooler is between. */
  readonly server?: (() => string | undefined) | undefined;
  /** The id of the server's process. `undefined` if it is unknown, or a pooler is between. */
  readonly pid?: (() => number | undefined) | undefined;
  /** Cancels the running statement, and returns true. Only for a driver without `beside`, which never sends COMMIT behind a handler's statement. */
  readonly cancel?: (() => true) | undefined;
  /** The setting `DateStyle`. */
  dateStyle?(): string | Promise<string>;
  /** Whether a statement that is sent right behind `noJitSql` runs in the same transaction, without a BEGIN. */
  readonly sharesTransaction?: boolean | undefined;
  /** Whether the next transaction may be sent right behind a COMMIT, without the connection going back to the pool. */
  mayChain?(): boolean;
  /** The state of the transaction as the server last reported it. `unknown` if the driver does not tell. */
  status(): TransactionStatus;
  /** `listener` is called once if the connection is lost while it is held, or at once if it is lost already. */
  onLost(listener: (error: Error) => void): void;
  /**
   * Gives the connection back to the pool, or closes it if it is lost or in a transaction. May be called twice.
   */
  release(): void;
  /** Closes the connection. Use it after anything that leaves its state in doubt. `reason`: the cause that unanswered statements get. */
  discard(reason?: Error): void;
}
