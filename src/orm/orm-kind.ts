import { ignore } from "../errors.ts";
import { followCalls } from "./follow-calls.ts";
import type { Answered, HandlerWatch } from "./handler-scope.ts";

/** The result of a text. If that has several statements, it is the last result, and `all` has the list. */
export interface Answer {
  readonly rows: unknown[];
  readonly rowCount: number | null;
  readonly command: string;
  readonly all?: readonly Answer[];
  /** The answer of postgres.js, for a `NativeQuery`. */
  readonly native?: unknown;
}

const nativeKey: unique symbol = Symbol.for("transactional-inbox.native-query") as never;

/** The only value of a statement that postgres.js builds itself. `on` makes it on a connection. */
export class NativeQuery {
  /** A joined client may come from another copy of this package than the driver. */
  static [Symbol.hasInstance](value: unknown): value is NativeQuery {
    return typeof value === "object" && value !== null && nativeKey in value;
  }

  readonly [nativeKey] = true;
  readonly on: (connection: never) => object;
  /** Returns its values, to show them. */
  readonly values: () => readonly unknown[];

  constructor(on: NativeQuery["on"], values: NativeQuery["values"]) {
    this.on = on;
    this.values = values;
  }
}

/** Runs statements in a transaction that is open. Takes text with values, or a query object as `pg` knows it. */
export interface Queries {
  query(query: never, values?: readonly unknown[]): Promise<Answer>;
}

/** Work inside an ORM's own transaction function. It gets what that function passes to its callback. */
export type DbWork<Db> = (db: Db) => Promise<void>;

/** What an ORM does. The driver sees its writes outside the handler's transaction. */
export interface OrmCalls {
  /** It takes a connection outside the handler's transaction. */
  borrows(): void;
  /** It sends a statement in the handler's transaction, which has this `id`. Throws if it must not. Tell the returned function of the answer. */
  sends(text: string, id?: string): Answered | void;
}

/** What the inbox wants a transaction of the ORM for. */
export interface Connecting {
  readonly connectTimeoutMs: number;
  /** Whether several handlers may run in it. */
  readonly shared: boolean;
}

/** The clients of `pg` in a pool of the ORM's own kind. */
export interface OwnConnections {
  readonly acquire: () => Promise<object>;
  readonly release: (client: object, broken: boolean) => void;
  readonly use: () => PoolUse;
}

/** The size of a pool, and how many of its connections are in use or waited for. */
export interface PoolUse {
  readonly max: number;
  readonly demand: number;
}

/** The counters of a pool of `pg`. */
export type PgCounts = {
  readonly [name in "totalCount" | "idleCount" | "waitingCount"]?: number | undefined;
};

/** How many connections of a pool of `pg` are in use or waited for. */
export const demandOf = ({ totalCount = 0, idleCount = 0, waitingCount = 0 }: PgCounts): number =>
  totalCount - idleCount + waitingCount;

/** An object and the name of its method that takes a statement. */
export type Sender = readonly [owner: object, method: string];

/**
 * What the inbox knows about one ORM. No ORM is imported: its objects are recognized by their methods, and their own
 * transaction functions are called.
 */
export interface OrmKind<Orm = object, Db = object> {
  readonly name: string;
  /** Whether its queries are only sent when someone awaits or executes them. */
  readonly lazy?: boolean;
  /** Whether this object opens transactions. It is what a consumer's `orm` returns. */
  isOrm(given: object): boolean;
  /** Whether this object is one transaction, open or not. */
  isTransaction(given: object): boolean;
  /**
   * What runs statements in the transaction: a client of `pg`, the `sql` of postgres.js, or an object with
   * `query(text, values)`. `undefined` if the transaction is over.
   */
  connectionOf(db: Db): unknown;
  /**
   * Runs the ORM's transaction function on a connection that is in a transaction already. What the function sends to
   * begin it goes nowhere. Missing if the ORM takes no connection of ours.
   */
  on?(orm: Orm, tx: Queries, work: DbWork<Db>): PromiseLike<unknown>;
  /** Makes the same `db` as `on`, in less time. `undefined` if it cannot. */
  onAtOnce?(orm: Orm, tx: Queries): Db | undefined;
  /** What it has in common with the joined clients that may use its handlers' transactions, such as its pool. */
  sourceOf?(orm: Orm): object;
  /** Which driver the ORM uses: `on` needs a store with the same one. */
  driverOf?(orm: Orm): "pg" | "postgres" | undefined;
  /** With `on`: its pool or client, or its connections, if they have settings that a handler must get, such as a search path. */
  configured?(orm: Orm): object | OwnConnections | undefined;
  /** Tells `calls` whenever the ORM works outside a transaction that it was given. */
  watch(orm: Orm, calls: OrmCalls): void;
  /** What the ORM hands the statements of a transaction to. Missing if `on` is there, or if `watch` tells of them. */
  senderOf?(db: Db): Sender | Promise<Sender>;
  /** The `id` that `watch` gives to `sends` for this transaction. */
  idOf?(db: Db): string | undefined;
  /** Whether the ORM's global objects find a transaction by the async context of its callback. */
  readonly usesContext?: boolean;
  /** Whether all calls in this transaction are known to have succeeded. Missing if `senderOf` leads to the client of `pg`. */
  untroubled?(db: Db): boolean;
  /** Runs the ORM's transaction function, which begins and commits. */
  transaction(orm: Orm, work: DbWork<Db>, connecting: Connecting): PromiseLike<unknown>;
  /** Its pool, if that may also be the store's. */
  poolOf?(orm: Orm): object | undefined;
  /** Without `poolOf`: whether it seems to use this pool, which is the store's. */
  sharesPool?(pool: unknown): boolean;
  poolUse?(orm: Orm): PoolUse | undefined;
  /** Makes a `db` of its own for each handler of a transaction, whose `tx` is given too. Default: they share one. */
  forHandler?(db: Db, tx: Queries & HandlerWatch, shared: boolean): Db;
  /** Tells a `db` from `on` of the inbox's commit, if the ORM lets users wait for that. */
  followCommit?(db: Db, afterCommit: (callback: () => void) => void): void;
  /** Whether a nested transaction is open, in which the ORM would not commit. */
  isNested?(db: Db): boolean;
  /** Returns a warning if its settings let its schema tool drop the tables of this schema. */
  schemaWarning?(orm: Orm, schema: string): string | undefined;
  /** Returns a warning if it is only partly joined. */
  joinWarning?(orm: Orm): string | undefined;
  /** Returns the members that the inbox relies on, and that the installed version lacks. */
  lacks?(orm: Orm): readonly string[];
  /** Sends what the ORM has kept back. */
  flush?(db: Db, ofTransaction: Db): Promise<void>;
}

/**
 * For a handler's `db`, in place of the methods that end the ORM's transaction. The handler's `tx` refuses both statements, and
 * fails the message.
 */
export const endingThrough = (tx: Queries) => ({
  commit: () => tx.query("commit" as never),
  // It resolves, because many handlers throw the real error after it.
  rollback: () => tx.query("rollback" as never).then(ignore, ignore),
});

const settingNames = /^(?:options|types|onConnect|verify|\w+_timeout)$/;

/** Whether the options of a client of `pg` say more than where to connect. */
export const hasSettings = (options: object | undefined): boolean =>
  Object.entries(options ?? {}).some(([name, value]) =>
    name === "connectionString"
      ? /[?&](?:options|\w+_timeout)=/.test(String(value))
      : settingNames.test(name) && Boolean(value),
  );

/** Whether an object has methods with all of these names. Never throws. */
export function hasMethods(given: object, ...names: readonly string[]): boolean {
  try {
    return names.every((name) => typeof (given as Record<string, unknown>)[name] === "function");
  } catch {
    return false;
  }
}

/** Returns those paths, such as `engine.request`, that lead to nothing in an object. */
export const missingIn = (owner: object, ...paths: readonly string[]): string[] =>
  paths.filter(
    (path) =>
      path.split(".").reduce<unknown>((at, name) => Reflect.get(Object(at), name), owner) === undefined,
  );

/** Calls `before` ahead of a method, with its arguments. Does nothing if the installed version has no such method. */
export function callBefore(
  owner: object | undefined,
  name: string,
  before: (args: readonly unknown[]) => void,
): void {
  followCalls(owner, name, (args) => void before(args));
}

/** Where the methods of an object's class are. */
export const classOf = (instance: object): object => Object.getPrototypeOf(instance) as object;

/** The text of a statement that is given to a driver. */
export function textOf(query: unknown): string {
  if (typeof query === "string") return query;
  const { text, sql } = Object(query) as { readonly text?: string; readonly sql?: string };
  return text ?? sql ?? "";
}
