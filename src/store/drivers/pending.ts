import type { AsyncResource } from "node:async_hooks";
import { InboxError } from "../../errors.ts";
import { errorToLog } from "../../message/error-text.ts";
import type { HandlerFormat, QueryResult } from "../statement.ts";
import type { TransactionStatus } from "./driver.ts";

/** A statement that has no answer yet. */
export interface PendingStatement {
  readonly text: string;
  readonly values: readonly unknown[] | undefined;
  readonly format: HandlerFormat | undefined;
  /** With `pg`: the async context in which the application has requested it. The inbox's own statements have none. */
  readonly caller?: AsyncResource | undefined;
  resolve(result: QueryResult<never>): void;
  reject(error: unknown): void;
}

/** How one held connection sends its statements. */
export interface Wire {
  send(statement: PendingStatement): void;
  /** How many statements are not answered yet. */
  unanswered(): number;
  status(): TransactionStatus;
  /** Rejects every statement that is not answered, and stops listening. */
  close(error: Error): void;
}

/** Called by a wire when its connection cannot be used any more, or its state is in doubt. */
export type OnLost = (cause: unknown) => void;

const maxParameters = 65_535;

/**
 * Why a statement cannot be sent, or null. Sending it would break the protocol for the statements around it.
 */
export function refusal(text: unknown, values: readonly unknown[] | undefined): Error | null {
  if (typeof text !== "string")
    return new TypeError(`A statement's text is a string, not ${text === null ? "null" : typeof text}.`);
  if (text.includes("\0")) return new TypeError("A statement's text cannot hold a NUL character.");
  if (values !== undefined && !Array.isArray(values))
    return new TypeError("A statement's values are an array.");
  if (values && values.length > maxParameters) {
    return new RangeError(
      `A statement takes at most ${maxParameters} parameters, this one has ${values.length}. Pass arrays and unnest($1::text[]).`,
    );
  }
  return null;
}

// Exactly BEGIN, without a second statement.
const onlyBegin = /^\s*begin(?:\s+[a-z ]+)?\s*$/i;

/** Whether the statement is BEGIN. */
export const isBegin = (text: string): boolean => onlyBegin.test(text);

/**
 * Marks one of the inbox's own reads for the primary. Pgpool-II would send it to a standby that lags, even inside a transaction.
 * `set_config` goes to the primary anyway, and `noJitSql` must keep its text.
 */
export const forPrimary = (text: string): string =>
  /^\s*(?:select(?! set_config)|with)\b/.test(text) ? `/*NO LOAD BALANCE*/${text}` : text;

/** The SQLSTATEs after which the server closes: connection exceptions, shutdown, termination, session timeouts. */
export const endsTheSession = (code: string): boolean => /^(?:08...|57P0[12345]|25P0[34])$/.test(code);

/** Whether only a new session ends this error: a PL/pgSQL function keeps the types that columns had when the session first called it. */
export function spoilsSession(error: unknown): boolean {
  const { code, routine } = (error ?? {}) as { code?: unknown; routine?: unknown };
  return code === "42804" && String(routine).startsWith("plpgsql_param_");
}

/**
 * Whether the server no longer has a prepared statement, or a table has changed under it. The transaction must be rolled back, and the
 * next attempt parses the text again.
 */
export function isOutOfDate(error: unknown): boolean {
  const { code, routine } = (error ?? {}) as { code?: unknown; routine?: unknown };
  return code === "26000" || (code === "0A000" && routine === "RevalidateCachedQuery");
}

/** A text with several statements gives its last result. An ORM gets the list of all from the hidden property `all`. */
export const withEarlier = <Result extends object>(
  last: Result,
  earlier: readonly object[] | undefined,
): Result =>
  earlier === undefined || earlier.length === 0
    ? last
    : Object.defineProperty(last, "all", { value: [...earlier, last] });

/** The error of every statement on a lost connection. `cause` is the driver's error. */
export function connectionLost(cause: unknown): InboxError {
  return new InboxError("connection-lost", `The connection to PostgreSQL was lost: ${errorToLog(cause)}`, {
    cause,
  });
}

/** The error of a `connect` that got no connection. */
export function storeUnavailable(reason: string, cause?: unknown): InboxError {
  const options = cause === undefined ? undefined : { cause };
  return new InboxError("store-unavailable", `Could not connect to PostgreSQL: ${reason}`, options);
}

/**
 * Asked if the greeting's process id is the one that was announced. Pgpool-II announces the id from one of its servers, which may be the
 * primary. It sends this unmarked read to the server that gets the session's reads.
 */
export const pidSql = "select pg_backend_pid()::text as pid";

/** Asked first on each connection. `server`: each start of a server has its own time. */
export const greeting =
  `${forPrimary(pidSql)}, ` +
  "current_setting('DateStyle') as style, extract(epoch from pg_postmaster_start_time())::text as server, " +
  "current_setting('max_locks_per_transaction') as locks, current_database()::text as database";
