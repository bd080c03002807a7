import { ignore } from "../../errors.ts";
import { textOf } from "../../orm/orm-kind.ts";
import { stackTrace } from "../../util/call-place.ts";
import { replaced, unwatched } from "../../util/unwatched.ts";
import { judgePoolUse, openWatch, withoutWatch } from "../built-work.ts";

type Method = (this: unknown, ...args: unknown[]) => unknown;

/** A statement that a running handler sends through a pool. */
export interface PoolUse {
  readonly pool: object;
  readonly text: string;
  /** Whether it goes to a connection that was taken from the pool. An ORM sends the handler's own transaction in that way. */
  readonly isOnClient: boolean;
  /** Returns an error whose stack has the line of the call, if that is known. Call it at once. */
  readonly trace: () => unknown;
}

/** Replaces a method once. Returns a function that puts it back. */
function replace(owner: object, name: string, make: (method: Method) => Method): () => void {
  const method = Reflect.get(owner, name) as Method | undefined;
  if (typeof method !== "function" || replaced in method) return ignore;
  const own = Object.getOwnPropertyDescriptor(owner, name);
  const value = Object.assign(make(method), { [replaced]: method });
  Reflect.defineProperty(owner, name, { value, configurable: true, writable: true });
  return () => void (own ? Reflect.defineProperty(owner, name, own) : Reflect.deleteProperty(owner, name));
}

/** pg calls the callbacks of other code in the context that has opened or released a connection. They are not the handler's. */
const unseen = (call: () => unknown): unknown => (openWatch() === undefined ? call() : withoutWatch(call));

/** Watches `query` of a pool or a client of `pg`. */
const watchQueries = (owner: object, where: Pick<PoolUse, "pool" | "isOnClient">): (() => void) =>
  replace(
    owner,
    "query",
    (method) =>
      function (...args) {
        const error = judgePoolUse({ ...where, text: textOf(args[0]), trace: stackTrace });
        if (error === undefined) return method.apply(this, args);
        const callback = args.at(-1);
        if (typeof callback === "function") return process.nextTick(callback, error);
        // For a cursor or a stream, the caller expects no promise.
        if ("submit" in Object(args[0])) throw error;
        const rejection = Promise.reject(error);
        rejection.catch(ignore);
        return rejection;
      },
  );

/** Lets the running handler's watch judge each statement that the handler sends through this pool of `pg` or client of `postgres`. */
export const watchPool = (pool: object): void =>
  typeof pool === "function" ? watchPostgresJs(pool, pool) : watchPg(pool);

interface PgClient {
  release: Method;
}

function watchPg(pool: object): void {
  watchQueries(pool, { pool, isOnClient: false });
  // Only until its release, because the inbox sends more slowly through a client whose `query` is wrapped.
  function watchClient(client: PgClient): PgClient {
    const restore = watchQueries(client, { pool, isOnClient: true });
    const { release } = client;
    client.release = (...args) => (restore(), unseen(() => release.apply(client, args)));
    return client;
  }
  replace(
    pool,
    "connect",
    (connect) =>
      function (...args) {
        openWatch()?.onBorrow?.(pool);
        const taken = unseen(() => connect.apply(this, args));
        const isOfHandler = taken instanceof Promise && openWatch()?.onPoolUse !== undefined;
        return isOfHandler ? (taken as Promise<PgClient>).then(watchClient) : taken;
      },
  );
}

/** A query of `postgres`. It runs when it is awaited, which calls `handle`. */
interface LazyQuery {
  /** The same function for all queries of one `sql`. */
  readonly handler: object;
  readonly tagged: boolean;
  readonly executed: boolean;
  readonly strings: readonly string[];
  /** The queries of a batch. */
  readonly parts?: readonly LazyQuery[] | undefined;
  /** The stack of its template. Version 4 has none. */
  readonly origin?: string;
  reject(error: Error): void;
}

/** A template cannot be intercepted, so all clients' queries are seen in their class. This map says which pool a query belongs to. */
const poolsByHandler = new WeakMap<object, Pick<PoolUse, "pool" | "isOnClient">>();

/** Where handlers have called `unsafe`. Such a query is judged when it runs, because it may only be a fragment. */
const traces = new WeakMap<object, Error>();

/** `sql`: the client itself, or what its `begin` gives to a callback. */
function watchPostgresJs(sql: object, pool: object): void {
  const unsent = unwatched(Reflect.get(sql, "unsafe") as Method).call(sql, "") as LazyQuery;
  if (typeof unsent.handler === "function")
    poolsByHandler.set(unsent.handler, { pool, isOnClient: sql !== pool });
  replace(Object.getPrototypeOf(unsent) as object, "handle", watchingQueries);
  replace(sql, "unsafe", tracing);
  replace(
    sql,
    "begin",
    (begin) =>
      function (...args) {
        openWatch()?.onBorrow?.(pool);
        const work = args.at(-1) as Method;
        if (openWatch()?.onPoolUse === undefined || typeof work !== "function")
          return begin.apply(this, args);
        const watched = (own: object): unknown => (watchPostgresJs(own, pool), work(own));
        return begin.apply(this, args.with(-1, watched));
      },
  );
}

const tracing = (unsafe: Method): Method =>
  function (...args) {
    const query = unsafe.apply(this, args) as LazyQuery;
    if (openWatch() !== undefined) traces.set(query, stackTrace());
    return query;
  };

const watchingQueries = (handle: Method): Method =>
  function (...args) {
    const query = this as LazyQuery;
    const where = query.executed ? undefined : poolsByHandler.get(query.handler);
    if (where === undefined) return handle.apply(this, args);
    openWatch()?.onBorrow?.(where.pool);
    const error = judgePoolUse({
      pool: where.pool,
      isOnClient: where.isOnClient && !query.tagged,
      text: (query.parts ?? [query]).map(({ strings }) => strings.join(" $1 ")).join(";"),
      trace: () =>
        query.tagged && query.origin ? { name: "", message: "", stack: query.origin } : traces.get(query),
    });
    if (error === undefined) return handle.apply(this, args);
    Object.assign(query, { executed: true }).reject(error);
    void Promise.prototype.then.call(query, ignore, ignore);
  };
