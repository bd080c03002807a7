import { ignore } from "../../../errors.ts";
import type { RowFormat } from "../../statement.ts";
import type { DatabaseName } from "../driver.ts";
import { greeting, pidSql } from "../pending.ts";
import { untraced } from "../tracers.ts";
import { KeptStatements } from "./pg-kept-statements.ts";
import { MessageWriter } from "./pg-messages.ts";

/** The part of a `pg` pool that is used. `Pool` of `pg` 8 satisfies it. */
export interface PgPoolLike {
  connect(): Promise<PgClientLike>;
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "connect", listener: (client: PgClientLike) => void): unknown;
  listeners?(event: "error" | "connect" | "acquire" | "release"): unknown[];
  readonly options?:
    | {
        readonly max?: number | undefined;
        readonly maxUses?: number | undefined;
        readonly onConnect?: unknown;
        readonly verify?: unknown;
      }
    | undefined;
  readonly totalCount?: number;
  readonly _clients?: readonly { readonly _connecting?: boolean }[];
  readonly idleCount?: number;
  readonly waitingCount?: number;
  readonly Client?: unknown;
  readonly ending?: boolean | undefined;
}

/** The part of a pool's client that is used. */
export interface PgClientLike {
  query(
    query: string | (RowFormat & { text: string; name?: string | undefined }),
    values?: unknown[],
  ): Promise<PgResultLike>;
  on(event: "error", listener: (error: Error) => void): unknown;
  on(event: "end", listener: () => void): unknown;
  on(event: "notice", listener: (notice: { code?: string; message?: string }) => void): unknown;
  removeListener(event: "error", listener: (error: Error) => void): unknown;
  removeListener(event: "end", listener: () => void): unknown;
  release(error?: Error | boolean): void;
  getTypeParser?(typeId: number, format: "text"): (text: string) => unknown;
  readonly connection?: { readonly stream?: { destroy?(): void } };
  /** False while a query runs. */
  readonly readyForQuery?: boolean;
  /** Since pg 8.21. */
  getTransactionStatus?(): string | null;
  /** The process id that the server reported when it connected. A pooler makes one up. */
  readonly processID?: number | null;
}

/** What `pg` answers to a statement. It is an array if the text contained several. */
export type PgResultLike = PgOneResult | PgOneResult[];

export interface PgOneResult {
  readonly rows: unknown[];
  readonly rowCount: number | null;
  readonly command: string | null;
  readonly fields?: readonly PgField[];
}

/** A column of an answer, as pg's parser gives it. */
export interface PgField {
  readonly name: string;
  readonly dataTypeID: number;
}

/** pg's object for one server connection. pg's own cursor and stream packages use these methods. */
export interface PgProtocol {
  readonly stream: { readonly writable: boolean; write(message: Uint8Array): boolean; destroy?(): void };
  /** The texts of the named statements. */
  readonly parsedStatements: Record<string, string | undefined>;
  sendCopyFail?(reason: string): unknown;
  on<Name extends keyof PgMessages>(event: Name, listener: (message: PgMessages[Name]) => void): unknown;
  removeListener<Name extends keyof PgMessages>(
    event: Name,
    listener: (message: PgMessages[Name]) => void,
  ): unknown;
}

interface PgMessages {
  readonly readyForQuery: { status?: string } | undefined;
  readonly parseComplete: unknown;
  readonly commandComplete: { readonly text: string };
  readonly parameterStatus: { readonly parameterName: string; readonly parameterValue: string };
}

/** What a client must have so that we can send its statements in flights. */
export interface PgFlightParts {
  readonly protocol: PgProtocol;
  readonly messages: MessageWriter;
  readonly statements: KeptStatements;
  /** Converts a value as pg does, and throws where pg would. */
  readonly toWire: (value: unknown) => unknown;
  /** The parser the user chose for a column's type. */
  readonly parserOf: (typeId: number) => (text: string) => unknown;
  /** Gives pg an object that receives the answers up to the next ReadyForQuery. */
  readonly submit: (receiver: object, callback: (error: unknown) => void) => void;
  /** Whether pg has no query under way. */
  readonly isIdle: () => boolean;
  /** Whether a tracer has read a statement that was given to this client's `query`. */
  isTraced: boolean;
  /** The prototype that a receiver needs for a client with `pipeline: true`; otherwise null. */
  readonly receiverPrototype: object | null;
}

interface QueryClass {
  new (config: { text: string; values: unknown[] }): { prepare(connection: object): void };
  readonly prototype: { prepare?: unknown };
}

/** The parts of `client` that flights need, or null if one is missing, as with `pg.native` and wrappers. */
function flightParts(client: PgClientLike): PgFlightParts | null {
  const inner = client as unknown as {
    connection?: PgProtocol;
    constructor: unknown;
    pipeline?: boolean;
    getTypeParser?(typeId: number, format: "text"): (text: string) => unknown;
    query(receiver: object, callback: (error: unknown) => void): void;
  };
  const protocol = inner.connection;
  if (typeof protocol?.on !== "function" || typeof protocol.stream?.write !== "function") return null;
  const { Query } = inner.constructor as { Query?: QueryClass };
  if (typeof inner.getTypeParser !== "function" || typeof Query?.prototype?.prepare !== "function")
    return null;
  const toWire = valueMapperOf(Query);
  if (!toWire || typeof client.readyForQuery !== "boolean" || !protocol.parsedStatements) return null;
  return {
    protocol,
    messages: new MessageWriter(),
    statements: new KeptStatements(protocol.parsedStatements),
    toWire,
    parserOf: (typeId) => inner.getTypeParser!(typeId, "text"),
    submit: (receiver, callback) => inner.query(receiver, callback),
    isIdle: () => client.readyForQuery === true,
    isTraced: false,
    receiverPrototype: inner.pipeline === true ? Query.prototype : null,
  };
}

/**
 * pg does not export its conversion of values, but passes it to `bind`. So a connection that only listens
 * receives it.
 */
function valueMapperOf(Query: QueryClass): ((value: unknown) => unknown) | null {
  let mapper: unknown;
  const listening = {
    parsedStatements: {},
    submittedNamedStatements: {},
    bind: (config: { valueMapper?: unknown }) => (mapper = config.valueMapper),
    parse: ignore,
    describe: ignore,
    execute: ignore,
    sync: ignore,
    flush: ignore,
    close: ignore,
  };
  new Query({ text: "select $1", values: [null] }).prepare(listening);
  return typeof mapper === "function" ? (mapper as (value: unknown) => unknown) : null;
}

/** What is known of a client, as long as it lives. */
export interface Session {
  readonly parts: PgFlightParts | null;
  /** See `DriverConnection.server`. */
  readonly server: string | undefined;
  /** The setting `max_locks_per_transaction`. */
  readonly locksEach: number;
  readonly database: DatabaseName;
  /** The letter of the last ReadyForQuery. Before 8.21, pg does not keep it. */
  status: string | null;
  dateStyle: string;
}

interface GreetingRow {
  readonly pid: string;
  readonly server: string;
  readonly style: string;
  readonly locks: string;
  readonly database: string;
}

const sessions = new WeakMap<PgClientLike, Session>();

/**
 * The session of a client that is known and idle. A client from the pool may still be busy: pg rejects a query before the server is ready
 * again, and a query goes on after `query_timeout`. Its answer would be taken for that of our first statement.
 */
export const idleSession = (client: PgClientLike): Session | undefined =>
  client.readyForQuery === false ? undefined : sessions.get(client);

/** Sends a query by pg's own queue, so it resolves when everything before it has ended. */
export async function greet(client: PgClientLike): Promise<Session> {
  const known = sessions.get(client);
  const parts = known === undefined ? flightParts(client) : null;
  const heard: Pick<Session, "status" | "dateStyle"> = { status: null, dateStyle: "" };
  parts?.protocol.on("readyForQuery", (message) => (heard.status = message?.status ?? null));
  parts?.protocol.on("parameterStatus", ({ parameterName, parameterValue }) => {
    if (parameterName === "DateStyle") heard.dateStyle = parameterValue;
  });
  // Some pools reset each client that comes back.
  parts?.protocol.on("commandComplete", ({ text }) => {
    if (text === "DISCARD ALL" || text === "DEALLOCATE ALL") parts.statements.forgetAll();
  });
  // The pool does not listen while a client is in use.
  client.on("error", ignore);
  const answer = await untraced(() => client.query(greeting));
  const [row] = Array.isArray(answer) ? [] : (answer.rows as GreetingRow[]);
  // A pooler reports a process id that it made up.
  const isAnnounced = known === undefined && Number(row?.pid) === client.processID;
  const reader = isAnnounced
    ? ((await untraced(() => client.query(pidSql))) as PgOneResult).rows[0]
    : undefined;
  client.removeListener("error", ignore);
  if (row?.pid === undefined) throw new Error("The connection gave the answer to another statement.");
  if (known !== undefined) return known;
  const server = (reader as GreetingRow | undefined)?.pid === row.pid ? row.server : undefined;
  const session = Object.assign(heard, {
    parts,
    server,
    dateStyle: row.style,
    locksEach: Number(row.locks),
    database: { name: row.database, server: row.server },
  });
  sessions.set(client, session);
  return session;
}
