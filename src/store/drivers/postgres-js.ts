import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import { longestTimerMs } from "../../util/back-off.ts";
import { ignore, InboxError, invalidOption } from "../../errors.ts";
import { NativeQuery } from "../../orm/orm-kind.ts";
import { markAsOwn, watchPostgresJs } from "../../orm/outside/watch-postgres-js.ts";
import { within } from "../../util/within.ts";
import type { QueryResult, RowFormat } from "../statement.ts";
import type { DatabaseName, Driver, DriverConnection } from "./driver.ts";
import { connectInTime } from "./connect-in-time.ts";
import {
  connectionLost,
  endsTheSession,
  greeting,
  isBegin,
  pidSql,
  refusal,
  spoilsSession,
  storeUnavailable,
  type PendingStatement,
} from "./pending.ts";
import {
  asResult,
  queryOn,
  type PostgresJsConnection,
  type PostgresJsLike,
  type PostgresJsReserved,
} from "./postgres-js-client.ts";
import { findConnection, isVersion4, type Connection4 } from "./postgres-js-4.ts";
import { postgresJsBeside } from "./postgres-js-beside.ts";
import { surviveLossWhileConnecting } from "./postgres-js-connecting.ts";
import { openConnections, type OpenConnections } from "./postgres-js-open.ts";
import { reserveSurely } from "./postgres-js-reserve.ts";
import { untraced, untracedQuery } from "./tracers.ts";
import { transactionWatch } from "./transaction-watch.ts";

/**
 * If `postgres` cannot convert a value, such as an invalid date, the statements beside it are lost too. For so long after that,
 * statements are sent one by one, so that the next attempt shows which one is at fault.
 */
const carefulMs = 60_000;

const undefinedValue =
  "A statement of a handler has the value undefined, which the inbox sends as NULL. postgres.js itself would refuse it. " +
  "Check the payload's fields, or pass null.";

/**
 * The driver for a client of `postgres` 3.4 or 4. It never ends your client.
 *
 * It works around a trap. If the server ends a reserved connection, `postgres` reconnects it for another user,
 * and the old handle still writes to it, outside a transaction or into a foreign one. So the adapter gets hold
 * of the connection itself when it is reserved, notices at once when it closes, and does not touch the handle
 * after that.
 */
export function postgresJsDriver(sql: PostgresJsLike): Driver {
  checkOptions(sql.options);
  watchPostgresJs(sql);
  if (!isVersion4(sql)) surviveLossWhileConnecting(sql);
  const open = openConnections();
  const reserve = isVersion4(sql) ? () => sql.reserve() : reserveSurely(sql, open, () => openOne(sql, open));
  let carefulUntil = 0;
  let warn: ((text: string) => void) | undefined;
  const seen: CaptureOptions["seen"] = { dateStyle: "", isPooled: false, backends: new WeakMap() };
  return {
    name: "postgres",
    maxConnections: sql.options.max,
    pool: sql,
    locksEach: () => seen.locksEach,
    database: () => seen.database,
    warnThrough: (given) => void (warn = given),
    ...(sql.listen && {
      // After a reconnect it listens again, without telling us.
      async listen(channel, onNotification) {
        const { unlisten } = await untraced(() => sql.listen!(channel, onNotification));
        return () => void untraced(unlisten).catch(() => undefined);
      },
    }),
    async loadBeside() {
      const own = await postgresJsBeside(sql);
      return own && { driver: postgresJsDriver(own.sql), close: own.close };
    },
    async connect(timeoutMs) {
      const held = await connectInTime(
        async () => {
          if (!isVersion4(sql) && open.size() === 0) await openOne(sql, open);
          return capture(await untraced(reserve), {
            open,
            seen,
            oneByOne: sql.options.prepare === false || performance.now() < carefulUntil,
            onUnconverted: () => (carefulUntil = performance.now() + carefulMs),
            onUndefined: () => warn?.(undefinedValue),
          });
        },
        (late) => late.connection.release(),
        { timeoutMs },
      );
      resetBackOff(sql);
      // The probe is written a few microtasks later. There is no need to wait for its answer.
      for (let turn = 0; turn < 8 && !held.captured(); turn++) await Promise.resolve();
      // A new connection may lead to another server, and callers must know that before they send anything.
      if (
        held.connection.server?.() === "" &&
        !(await within(held.usable, Math.min(timeoutMs, longestTimerMs)))
      ) {
        held.connection.discard();
        throw storeUnavailable(`the connection did not answer within ${timeoutMs} ms.`);
      }
      return held.connection;
    },
  };
}

function checkOptions({ transform, fetch_types }: PostgresJsLike["options"]): void {
  if (transform?.column?.from || transform?.value?.from || transform?.row?.from) {
    throw invalidOption(
      "The postgres client has a transform for what it reads, so that columns come under other names. Give the inbox a client without one.",
    );
  }
  if (fetch_types === false) {
    throw invalidOption(
      "The postgres client has fetch_types: false, with which its reserve() never answers on a new connection. Leave it on.",
    );
  }
}

/**
 * `postgres` counts broken connections, and only a query that connects resets the count. After seven stale connections, it would wait up to
 * 20 seconds before it reconnects.
 */
function resetBackOff({ options }: PostgresJsLike): void {
  if (options.shared) options.shared.retries = 0;
}

/**
 * Opens a connection with an ordinary query, so that reserve() finds one at once. In version 3, a reserve() that
 * waits for a connection can be forgotten when another connection closes. A query cannot.
 */
async function openOne(sql: PostgresJsLike, open: OpenConnections): Promise<void> {
  for (let attempt = 0; ; attempt++) {
    let wasSent = false;
    try {
      const query = sql.unsafe("select 1", [], {
        onexecute(connection: PostgresJsConnection) {
          wasSent = true;
          const isKnown = open.isWatched(connection);
          open.watch(connection);
          // An idle connection of the application may be stale. `false` keeps other queries off it until it has answered.
          return isKnown;
        },
      });
      await untracedQuery(query);
      return;
    } catch (error) {
      // A connection that ended while a statement ran reports the server's last error again when it reconnects.
      const farewell = isServerError(error) && endsTheSession(error.code);
      const wasStale = wasSent && !isServerError(error);
      if (!(farewell || wasStale) || attempt >= sql.options.max) throw error;
      if (!wasStale) continue;
      resetBackOff(sql);
      // A query that is sent between a socket's error and its close is never answered.
      await sleep(1);
    }
  }
}

/** What is at the other end of a connection, until `postgres` reconnects it. */
interface Backend {
  /** The process id and the cancel key that it announced. */
  readonly key: string;
  readonly server: string;
  /** `undefined` behind a pooler, which announces one that it made up. */
  readonly pid: number | undefined;
}

/** A query has these from the moment it is written. */
function keyOf(query: object): string {
  const { state } = query as { state?: { pid?: number; secret?: number } | null };
  return `${state?.pid} ${state?.secret}`;
}

interface Held {
  readonly connection: DriverConnection;
  /** Rejects if the adapter cannot get hold of the connection in the installed version of `postgres`. */
  readonly usable: Promise<void>;
  captured(): boolean;
}

interface CaptureOptions {
  readonly open: OpenConnections;
  /** What the last connection said about itself. `isPooled`: whether any connection has led through a pooler. */
  readonly seen: {
    dateStyle: string;
    isPooled: boolean;
    locksEach?: number;
    database?: DatabaseName;
    readonly backends: WeakMap<object, Backend>;
  };
  /** Whether each statement waits for the answer to the one before it. */
  readonly oneByOne: boolean;
  /** Called when `postgres` could not convert a value. */
  readonly onUnconverted: () => void;
  /** Called when a statement of a handler has the value `undefined`. */
  readonly onUndefined: () => void;
}

function capture(handle: PostgresJsReserved, options: CaptureOptions): Held {
  const { open, seen, onUnconverted } = options;
  const oneByOne = (): boolean => options.oneByOne || seen.isPooled;
  const watch = transactionWatch();
  const unanswered = new Set<PendingStatement>();
  let raw: PostgresJsConnection | Connection4 | null = null;
  let lost: Error | null = null;
  let held = true;
  let spoiled = false;
  let isProbed = false;
  /** The process id that the other end announced. RDS Proxy announces none. */
  let pid: number | null = null;
  let backend: Backend | undefined;
  let listeners: ((error: Error) => void)[] = [];

  // Only a statement leads to the connection. It travels with the next one.
  const probe = handle.unsafe(greeting, [], {
    onexecute(connection: PostgresJsConnection) {
      raw = connection;
      open.watch(connection);
      connection.onclose = onLost;
      const known = seen.backends.get(connection);
      if (known?.key === keyOf(probe)) backend = known;
      return true;
    },
  });
  markAsOwn(probe);
  findConnection(
    probe,
    (found) => {
      raw = found;
      backend = seen.backends.get(found);
    },
    onLost,
  );
  const probed = Promise.resolve(untracedQuery(probe)).then(async (answer) => {
    if (backend !== undefined || seen.isPooled || raw === null) return answer;
    const [reader] = (await untracedQuery(handle.unsafe(pidSql))) as { pid?: string }[];
    seen.isPooled ||= Number(reader?.pid) !== answer.state?.pid;
    return answer;
  });
  const usable = probed.then(
    (answer) => {
      isProbed = true;
      pid = answer.state?.pid ?? null;
      const said = answer[0] as
        Partial<Record<"server" | "pid" | "locks" | "style" | "database", string>> | undefined;
      backend = {
        key: keyOf(probe),
        server: said?.server ?? "",
        pid: Number(said?.pid) === pid && !seen.isPooled ? pid : undefined,
      };
      // Without a process id, nothing would show that version 3 has reconnected.
      if (raw !== null && (pid !== null || "lease" in raw)) seen.backends.set(raw, backend);
      seen.isPooled ||= backend.pid === undefined;
      seen.locksEach = Number(said?.locks);
      seen.database = { name: said?.database ?? "", server: backend.server };
      seen.dateStyle = said?.style ?? "ISO";
      if (raw !== null) return;
      handle.release();
      throw invalidOption("This version of postgres is not known to the adapter: use postgres 3.4 or 4.");
    },
    (error: unknown) => {
      onLost(error);
      throw storeUnavailable("it was lost before it could be used", connectionLost(error));
    },
  );
  usable.catch(ignore);
  // Without prepared statements, a statement is sent in two halves. If another statement is under way,
  // PgBouncer may give the server connection away between them.
  let turn: Promise<void> = usable.catch(ignore);
  /** Set while a BEGIN has no answer. If it fails, the statements behind it would each commit. */
  let beginning: Promise<void> | undefined;

  const connection: DriverConnection = {
    query(text, values, format) {
      const answer = new Promise<QueryResult<never>>((resolve, reject) => {
        const refused = refusal(text, values) ?? typesRefused(format);
        if (refused) return reject(refused);
        if (lost) return reject(lost);
        if (!held)
          return reject(
            new InboxError("connection-lost", "The connection was given back and cannot be used any more."),
          );
        const statement = { text, values, format, resolve, reject };
        unanswered.add(statement);
        if (oneByOne()) turn = turn.then(() => send(statement));
        else sendWhenBegun(statement);
      });
      answer.catch(ignore);
      return answer;
    },
    server: () => backend?.server ?? "",
    pid: () => backend?.pid,
    cancel() {
      // In version 3, a query's public `cancel()` drops its promise, so a failed connect would end the process.
      const { canceller, state } = probe as { canceller?(query: object): Promise<void>; state?: object };
      (handle.cancel?.() ?? canceller?.({ state, active: true }))?.catch(ignore);
      return true;
    },
    dateStyle: () => (seen.dateStyle.startsWith("ISO") ? seen.dateStyle : usable.then(() => seen.dateStyle)),
    status: () => (lost ? "lost" : watch.status()),
    onLost(listener) {
      if (lost) listener(lost);
      else listeners.push(listener);
    },
    release() {
      if (!held) return;
      if (lost || spoiled || unanswered.size > 0 || watch.status() !== "idle") return discard();
      held = false;
      if (isProbed) letGo();
      else void usable.then(letGo, ignore);
    },
    discard,
  };
  return { connection, usable, captured: () => raw !== null };

  function sendWhenBegun(statement: PendingStatement): void {
    if (beginning !== undefined) void beginning.then(() => sendWhenBegun(statement));
    else if (isBegin(statement.text)) beginning = send(statement).then(() => (beginning = undefined));
    else void send(statement);
  }

  function isBehindOthers(statement: PendingStatement): boolean {
    return (unanswered.values().next().value ?? statement) !== statement;
  }

  async function send(statement: PendingStatement): Promise<void> {
    if (!unanswered.has(statement)) return;
    // The probe counts as a neighbour while it is on the wire.
    const alone = () => oneByOne() || (unanswered.size === 1 && isProbed);
    const wasAlone = alone();
    const { text, format } = statement;
    if (format !== undefined && statement.values?.includes(undefined) === true) options.onUndefined();
    try {
      const query = queryOn(handle, statement, seen.isPooled);
      // A native query is the copy of one that a tracer has seen already.
      const isNative = statement.values?.[0] instanceof NativeQuery;
      const answer = await (format === undefined || isNative ? untracedQuery(query) : query);
      // Version 4 may report an error only after the answer to the COMMIT behind it.
      if (isBehindOthers(statement)) await nextTurn();
      const result = asResult<never>(answer, format === undefined);
      if (!unanswered.delete(statement)) return;
      if (pid !== null && result.pid !== null && result.pid !== pid) {
        unanswered.add(statement);
        return doubt(new Error("The statement was answered by another server connection."));
      }
      watch.succeeded(text, result.command);
      const { rows, rowCount, command } = result;
      statement.resolve({
        rows,
        rowCount,
        command,
        ...(isNative && { native: answer }),
      });
    } catch (error) {
      if (!unanswered.has(statement)) return;
      if (isBegin(text)) return doubt(error);
      spoiled ||= spoilsSession(error);
      if (!isConnectionError(error)) onUnconverted();
      if (isServerError(error) && !endsTheSession(error.code)) watch.failed(text);
      else if (isConnectionError(error)) return doubt(error);
      // The driver could not convert a value. If other statements are under way, it rejects the wrong one and
      // leaves this one without an answer. The connection must be closed, but the fault is the handler's.
      else if (!wasAlone || !alone()) return doubt(error, error as Error);
      // Version 4 aborts the transaction instead of sending the statement.
      else if (raw && "lease" in raw) watch.failed(text);
      unanswered.delete(statement);
      statement.reject(error);
    }
  }

  function letGo(): void {
    if (raw && "terminate" in raw) raw.onclose = null;
    handle.release();
  }

  function discard(reason?: Error): void {
    if (!held) return;
    held = false;
    if (!lost) close(connectionLost(reason ?? new Error("it was closed while statements were running")));
  }

  function doubt(cause: unknown, error: Error = connectionLost(cause)): void {
    if (lost) return;
    if (held) tell(error);
    close(error);
  }

  function onLost(cause: unknown): void {
    raw = null;
    if (lost) return;
    const error = connectionLost(cause);
    if (held) tell(error);
    rejectAll(error);
  }

  function tell(error: Error): void {
    lost = error;
    const told = listeners;
    listeners = [];
    for (const listener of told) listener(error);
  }

  function close(error: Error): void {
    rejectAll(error);
    if (raw && "terminate" in raw) raw.terminate();
    else raw?.destroy();
  }

  function rejectAll(error: Error): void {
    const open = [...unanswered];
    unanswered.clear();
    for (const statement of open) statement.reject(error);
  }
}

const typesRefused = (format: RowFormat | undefined): Error | null =>
  format?.types === undefined ? null : new TypeError("A statement has `types` only with the driver pg.");

/** Goes by the fields, because the name of the error is that of its class, which a minifier changes. */
function isServerError(error: unknown): error is Error & { code: string } {
  return (
    error instanceof Error &&
    ("severity" in error || "severity_local" in error) &&
    typeof (error as { code?: unknown }).code === "string"
  );
}

// Errors of the driver's conversion of values are a TypeError or a RangeError, have no code, or one of these. Every other error that the server
// did not send comes from the socket.
const refusedByDriver = new Set(["UNDEFINED_VALUE", "MAX_PARAMETERS_EXCEEDED"]);

function isConnectionError(error: unknown): boolean {
  const { code } = (error ?? {}) as { code?: unknown };
  if (error instanceof TypeError || error instanceof RangeError) return false;
  return typeof code === "string" && !refusedByDriver.has(code);
}
