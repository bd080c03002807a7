import { NativeQuery } from "../../orm/orm-kind.ts";
import type { QueryResult } from "../statement.ts";
import { ownParser, type Parser } from "./own-types.ts";
import { mayKeepPlan } from "./kept-plans.ts";
import { forPrimary, type PendingStatement } from "./pending.ts";

/** The part of a client of `postgres` (3.4) that is used. */
export interface PostgresJsLike extends PostgresJsHandle {
  reserve(): Promise<PostgresJsReserved>;
  listen?(
    channel: string,
    onNotification: (payload: string) => void,
  ): Promise<{ unlisten(): Promise<unknown> }>;
  readonly options: {
    readonly max: number;
    readonly prepare?: boolean | undefined;
    readonly shared?: { retries: number } | undefined;
    readonly fetch_types?: boolean | undefined;
    readonly transform?:
      { readonly [part in "column" | "value" | "row"]?: { readonly from?: unknown } | undefined } | undefined;
  };
}

/** A handle whose statements run in order: a transaction's, or a reserved connection's. */
export interface PostgresJsHandle {
  unsafe(
    text: string,
    values?: unknown[],
    options?: object,
  ): PromiseLike<PostgresJsResult> & Record<"values" | "raw", () => PromiseLike<PostgresJsResult>>;
}

/** A reserved connection. */
export interface PostgresJsReserved extends PostgresJsHandle {
  release(): void;
  /** Only version 4 has it. */
  cancel?(): Promise<void>;
}

/** The connection object of `postgres`, as its own `sql.begin` uses it. */
export interface PostgresJsConnection {
  /** Called once, in the turn of the event loop in which the socket closes. */
  onclose?: ((error: unknown) => void) | null;
  /**
   * Started when the connection joins the client's list of idle connections, and cancelled when it leaves the
   * list.
   */
  idleTimer: { start(): void; cancel(): void };
  terminate(): void;
  /** Ends the connection as soon as it is idle. */
  end(): Promise<unknown>;
}

/** The rows, with the count and the command on the array. `state` is the server connection that answered. */
export interface PostgresJsResult extends Array<unknown> {
  readonly count?: number | null;
  readonly command?: string | null;
  readonly columns?: readonly {
    readonly name: string;
    readonly type: number;
    readonly parser?: Parser & { array?: boolean };
  }[];
  readonly state?: { readonly pid: number | null };
}

/** Makes the query for a statement. The inbox's own parsers read the rows of its own statements. Behind a pooler, nothing is prepared. */
export function queryOn(
  handle: PostgresJsHandle,
  { text, values = [], format }: PendingStatement,
  isPooled: boolean,
): PromiseLike<PostgresJsResult> {
  if (values[0] instanceof NativeQuery) {
    const native = values[0].on(handle as never) as PromiseLike<PostgresJsResult> & { options: object };
    if (isPooled) native.options = { ...native.options, prepare: false };
    return native;
  }
  // With prepare: false on the client, this stays off.
  const prepare = !isPooled && (format === undefined ? mayKeepPlan(text) : format.name !== undefined);
  const query = handle.unsafe(
    isPooled && format === undefined ? forPrimary(text) : text,
    values.map((value) => value ?? null),
    { prepare },
  );
  if (format === undefined) return query.raw();
  return format.rowMode === "array" ? query.values() : query;
}

/**
 * A statement's answer in the store's form, and which connection answered. If the text contained several
 * statements, it is the last answer. `raw`: its rows are bytes, which the inbox's own parsers read.
 */
export function asResult<Row>(
  answer: PostgresJsResult,
  raw = false,
): QueryResult<Row> & { readonly pid: number | null } {
  // `describe()` answers with an object.
  if (!Array.isArray(answer)) return { rows: [], rowCount: null, command: "", pid: null };
  const several = answer.command === undefined && Array.isArray(answer[answer.length - 1]);
  const last = several ? (answer[answer.length - 1] as PostgresJsResult) : answer;
  return {
    rows: (raw ? ownRows(last) : [...last]) as Row[],
    rowCount: last.count ?? null,
    command: last.command?.split(" ")[0] ?? "",
    pid: last.state?.pid ?? null,
  };
}

function ownRows(result: PostgresJsResult): unknown[] {
  return Array.from(result as (Buffer | null)[][], (values) => {
    const row: Record<string, unknown> = {};
    for (const [i, { name, type, parser }] of (result.columns ?? []).entries()) {
      const text = values[i]?.toString();
      // The driver's parsers of arrays expect the text without its first brace.
      row[name] =
        text === undefined
          ? null
          : (ownParser(type) ?? parser ?? String)(parser?.array === true ? text.slice(1) : text);
    }
    return row;
  });
}
