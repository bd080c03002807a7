import { ignore } from "../../errors.ts";
import { textOf } from "../../orm/orm-kind.ts";
import { replaced, unwatched } from "../../util/unwatched.ts";
import { openWatch } from "../built-work.ts";

type Method = (this: unknown, ...args: unknown[]) => unknown;

/** A statement that a running handler sends through a pool. */
export interface PoolUse {
  readonly pool: object;
  readonly text: string;
  /** Whether it goes to a connection that was taken from the pool. An ORM sends the handler's own transaction in that way. */
  readonly isOnClient: boolean;
  /** Returns an error whose stack has the line of the call. Call it at once. */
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

/** Reports the calls of a method whose first argument is a statement. */
const watchQueries = (
  owner: object,
  name: string,
  where: Pick<PoolUse, "pool" | "isOnClient">,
): (() => void) =>
  replace(
    owner,
    name,
    (method) =>
      function (...args) {
        if (!where.isOnClient) openWatch()?.onBorrow?.(where.pool);
        openWatch()?.onPoolUse?.({ ...where, text: textOf(args[0]), trace: () => new Error() });
        return method.apply(this, args);
      },
  );

/** Tells the running handler's watch about each statement that the handler sends through this pool of `pg` or client of `postgres`. */
export const watchPool = (pool: object): void =>
  typeof pool === "function" ? watchPostgresJs(pool, pool) : watchPg(pool);

interface PgClient {
  release: Method;
}

function watchPg(pool: object): void {
  watchQueries(pool, "query", { pool, isOnClient: false });
  // Only until its release, because the inbox sends more slowly through a client whose `query` is wrapped.
  function watchClient(client: PgClient): PgClient {
    const restore = watchQueries(client, "query", { pool, isOnClient: true });
    const { release } = client;
    client.release = (...args) => (restore(), release.apply(client, args));
    return client;
  }
  replace(
    pool,
    "connect",
    (connect) =>
      function (...args) {
        openWatch()?.onBorrow?.(pool);
        const taken = connect.apply(this, args);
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
  readonly strings: readonly string[];
  /** The stack of its template. */
  readonly origin: string;
}

/** A template cannot be intercepted, so all clients' queries are seen in their class. This map says which pool a query belongs to. */
const poolsByHandler = new WeakMap<object, object>();

/** `sql`: the client itself, or what its `begin` gives to a callback. */
function watchPostgresJs(sql: object, pool: object): void {
  const unsent = unwatched(Reflect.get(sql, "unsafe") as Method).call(sql, "") as LazyQuery;
  if (typeof unsent.handler === "function") poolsByHandler.set(unsent.handler, pool);
  replace(Object.getPrototypeOf(unsent) as object, "handle", watchingTemplates);
  watchQueries(sql, "unsafe", { pool, isOnClient: sql !== pool });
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

const watchingTemplates = (handle: Method): Method =>
  function (...args) {
    const query = this as LazyQuery;
    const pool = query.tagged ? poolsByHandler.get(query.handler) : undefined;
    if (pool !== undefined) {
      openWatch()?.onBorrow?.(pool);
      const trace = (): unknown => Object.assign(new Error(), { stack: query.origin });
      openWatch()?.onPoolUse?.({ pool, text: query.strings.join(" $1 "), isOnClient: false, trace });
    }
    return handle.apply(this, args);
  };
