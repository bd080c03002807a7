import { AsyncResource } from "node:async_hooks";
import { longestTimerMs } from "../../../util/back-off.ts";
import { ignore, InboxError } from "../../../errors.ts";
import { errorToLog } from "../../../message/error-text.ts";
import { demandOf } from "../../../orm/orm-kind.ts";
import { replaceInClass } from "../../../orm/outside/outside-watch.ts";
import { watchPg } from "../../../orm/outside/watch-pg.ts";
import { within } from "../../../util/within.ts";
import type { QueryResult } from "../../statement.ts";
import type { DatabaseName, Driver, DriverConnection } from "../driver.ts";
import { connectInTime } from "../connect-in-time.ts";
import {
  connectionLost,
  forPrimary,
  isOutOfDate,
  refusal,
  spoilsSession,
  storeUnavailable,
} from "../pending.ts";
import { stillUntraced, untraced } from "../tracers.ts";
import { unwatched } from "../../../util/unwatched.ts";
import { pgBeside } from "./pg-beside.ts";
import { pgChain } from "./pg-chain.ts";
import { greet, idleSession, type PgClientLike, type PgPoolLike, type Session } from "./pg-client.ts";
import { pgFlights } from "./pg-flight.ts";
import { pgListen } from "./pg-listen.ts";

export interface PgDriverOptions {
  /**
   * Whether the inbox's own statements, and those that the application names, are prepared. Default true.
   * Behind a pooler they never are, because the next transaction may use another server process.
   */
  readonly prepare?: boolean | undefined;
}

/** What a held client needs beside its session. */
interface Holding {
  readonly mayName: boolean;
  /** Whether the client must go back to the pool after this transaction. */
  readonly wanted: () => boolean;
}

/**
 * The driver for a pool of `pg` 8. Statements travel together, with or without `pipeline: true`. It never ends
 * your pool.
 */
export function pgDriver(pool: PgPoolLike, options: PgDriverOptions = {}): Driver {
  survive(pool);
  watchPg(pool);
  hideLateConnects(pool);
  let warn: ((text: string) => void) | undefined;
  let locksEach: number | undefined;
  let database: DatabaseName | undefined;
  const hasHooks = hooksOf(pool);
  const demand = (): number => demandOf(pool);
  const wanted = (): boolean => demand() > (pool.options?.max ?? 0) || pool.ending === true || hasHooks();

  return {
    name: "pg",
    prepares: options.prepare !== false,
    maxConnections: pool.options?.max,
    pool,
    demand,
    locksEach: () => locksEach,
    database: () => database,
    warnThrough: (given) => void (warn = given),
    ...(typeof pool.Client === "function" && {
      listen: (channel, onNotification, onLost) => pgListen(pool, channel, onNotification, onLost),
      beside() {
        const { pool: own, close } = pgBeside(pool);
        return { driver: pgDriver(own, options), close };
      },
    }),
    async connect(timeoutMs) {
      // Each client of the pool may be unusable. After those, a new one comes.
      for (let left = (pool.totalCount ?? 0) + 1; ; left--) {
        const client = await connectInTime(
          () => untraced(() => ownConnect(pool).call(pool)),
          (late) => late.release(),
          { timeoutMs, why: () => whyNone(pool) },
        );
        try {
          const session = idleSession(client) ?? (await greetInTime(client, timeoutMs));
          // Our statements would become part of that transaction.
          if (["T", "E"].includes(client.getTransactionStatus?.() ?? session.status ?? ""))
            throw new Error("The connection was given back inside an open transaction.");
          ({ locksEach, database } = session);
          if (session.parts === null) warn?.(slowFallback);
          const mayName = session.server !== undefined && options.prepare !== false;
          return hold(client, session, { mayName, wanted });
        } catch (error) {
          client.release(error as Error);
          // A goodbye would wait for the running statement, which may never end.
          if (client.readyForQuery === false) client.connection?.stream?.destroy?.();
          if (error instanceof InboxError) throw error;
          if (left <= 0) throw storeUnavailable(errorToLog(error), error);
        }
      }
    },
  };
}

const ownConnect = (pool: PgPoolLike): PgPoolLike["connect"] => unwatched(Reflect.get(pool, "connect"));

/** If another caller gets the last idle client first, the pool opens our connection a tick after `connect` has returned. */
const hideLateConnects = (pool: PgPoolLike): void =>
  replaceInClass(
    pool,
    "newClient",
    (newClient) =>
      function (...args) {
        return stillUntraced(() => newClient.apply(this, args));
      },
  );

const slowFallback =
  "The clients of this pool are not those of pg 8 as the inbox knows it: they are native, wrapped, or of another version. " +
  "Statements are sent one after another, which is correct but slower.";

/** Tells whether the pool does something each time that it hands out a client or takes one back. A chain of transactions would skip that. */
function hooksOf(pool: PgPoolLike): () => boolean {
  const hasListener = (event: "acquire" | "release"): boolean => (pool.listeners?.(event).length ?? 1) > 0;
  let connect: unknown;
  let isReplaced = false;
  return () => {
    const current = ownConnect(pool);
    // These words are in pg's own function.
    if (current !== connect) isReplaced = !String((connect = current)).includes("after calling end");
    return (
      isReplaced || hasListener("acquire") || hasListener("release") || Number.isFinite(pool.options?.maxUses)
    );
  };
}

async function greetInTime(client: PgClientLike, timeoutMs: number): Promise<Session> {
  const greeted = greet(client);
  if (await within(greeted, Math.min(timeoutMs, longestTimerMs))) return greeted;
  throw storeUnavailable(`a connection of the pool did not answer within ${timeoutMs} ms.`);
}

/** A full pool looks like a server that does not answer. */
function whyNone({ totalCount, options, _clients }: PgPoolLike): string | undefined {
  // The pool also counts the clients that are still connecting.
  if (_clients?.some((client) => client._connecting)) return "the server has not answered a new connection.";
  if (totalCount === undefined || totalCount !== options?.max) return undefined;
  return `all ${totalCount} of the pool are in use. If the pool is yours, raise its max, or find the code that keeps them.`;
}

/**
 * An `error` event without a listener ends the process. Pools emit one for an idle client that loses its
 * connection. A client emits one if the server's last message arrives together with its "ready": then the pool
 * no longer listens, and we do not listen yet.
 */
function survive(pool: PgPoolLike): void {
  if (pool.listeners?.("error").includes(ignoreLostIdleClient)) return;
  pool.on("error", ignoreLostIdleClient);
  pool.on("connect", (client) => {
    client.on("error", ignore);
    client.on("notice", (notice) => {
      if (notice.code === "57P02") farewells.set(client, Object.assign(new Error(notice.message), notice));
    });
  });
}

/** Why the server ended a connection, if it said so in a notice: another session had crashed. */
const farewells = new WeakMap<PgClientLike, Error>();

function ignoreLostIdleClient(): void {
  // The pool has removed the client already; the next connect makes a new one.
}

function hold(client: PgClientLike, session: Session, { mayName, wanted }: Holding): DriverConnection {
  const { parts, server } = session;
  let lost: InboxError | null = null;
  let held = true;
  let hasFailed = false;
  let spoiled = false;
  let listeners: ((error: Error) => void)[] = [];
  const wire = parts ? pgFlights(parts, onLost, mayName) : pgChain(client, onLost, mayName);
  const onEnd = () => onLost(new Error("Connection terminated"));
  client.on("error", onLost);
  client.on("end", onEnd);

  return {
    query(text, values, format) {
      const { promise: answer, resolve, reject: fail } = Promise.withResolvers<QueryResult<never>>();
      // Marked as handled only if it fails, because a second promise for each statement would cost a tenth of
      // its time.
      const reject = (error: unknown) => {
        hasFailed = true;
        // pg never prepares a name again.
        spoiled ||= spoilsSession(error) || (format?.name !== undefined && isOutOfDate(error));
        answer.catch(ignore);
        fail(error);
      };

      const refused = refusal(text, values);
      if (refused) reject(refused);
      else if (lost) reject(lost);
      else if (!held) reject(new InboxError(givenBack.code, givenBack.message));
      else {
        const caller = format && new AsyncResource("inbox statement");
        const sent = server === undefined && format === undefined ? forPrimary(text) : text;
        wire.send({ text: sent, values, format, caller, resolve, reject });
      }
      return answer;
    },
    // Flights refuse a statement before `query` returns.
    sendsAll: () => parts !== null && !hasFailed,
    // Without a BEGIN, a proxy may take a function that writes for a read.
    sharesTransaction: parts !== null && server !== undefined,
    server: () => server,
    pid: () => (server === undefined ? undefined : (client.processID ?? undefined)),
    dateStyle: () => session.dateStyle,
    // A pooler may give the server's connection to someone else as soon as it sees the COMMIT's answer.
    mayChain: () => parts !== null && server !== undefined && !spoiled && !wanted(),
    status: () => (lost ? "lost" : wire.status()),
    onLost(listener) {
      if (lost) listener(lost);
      else listeners.push(listener);
    },
    release() {
      giveBack(lost !== null || spoiled || wire.unanswered() > 0 || wire.status() !== "idle");
    },
    discard(reason) {
      giveBack(true, reason);
    },
  };

  function onLost(cause: unknown): void {
    if (lost || !held) return;
    lost = connectionLost(farewells.get(client) ?? cause);
    const told = listeners;
    listeners = [];
    wire.close(lost);
    for (const listener of told) listener(lost);
  }

  function giveBack(close: boolean, reason?: Error): void {
    if (!held) return;
    held = false;
    const busy = lost !== null || wire.unanswered() > 0;
    // An error records its stack, so make one only if it is needed.
    wire.close(
      lost ??
        (busy
          ? connectionLost(reason ?? new Error("it was closed while statements were running"))
          : givenBack),
    );
    // After the release the pool listens. Before it, an error would have no listener.
    if (close) client.release(lost ?? new Error("The connection's state is in doubt."));
    else client.release();
    client.removeListener("error", onLost);
    client.removeListener("end", onEnd);
    // A goodbye would wait for the running statement, which may never end.
    if (close && busy) parts?.protocol.stream.destroy?.();
  }
}

/** No answer that could be this one is expected. */
const givenBack = new InboxError(
  "connection-lost",
  "The connection was given back and cannot be used any more.",
);
