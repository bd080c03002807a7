import { followCalls } from "./follow-calls.ts";
import { callingHandler, outsideHandlers, type HandlerWatch } from "./handler-scope.ts";
import { callNesting, nestingMethods } from "./nesting.ts";
import { hasMethods, textOf, type Connecting, type OrmKind, type Sender } from "./orm-kind.ts";
import { outsideWatch, unseen } from "./outside/outside-watch.ts";
import { watchKyselyConnection } from "./outside/watch-kysely-connection.ts";
import { watchPgClient } from "./outside/watch-pg.ts";
import { nestPrisma } from "./prisma/prisma-nesting.ts";
import { replaceMethod } from "./replace-method.ts";
import { followDbCall } from "./unsent/prisma-queries.ts";

/** The ORMs and connections whose methods already tell what they do. */
const watched = new WeakSet<object>();

/** Tells handlers when they use the ORM outside their transaction, and what they send inside it. */
export function watchOrm(orm: object, kind: OrmKind): void {
  if (watched.has(orm)) return;
  kind.watch(orm, {
    borrows() {
      const tx = callingHandler(orm);
      if (tx?.ended !== false) return;
      outsideWatch()?.borrows();
      tx.strays();
    },
    sends(text, id) {
      const tx = callingHandler(orm);
      if (tx?.db === undefined) return;
      const own = kind.idOf?.(tx.db);
      if (own === undefined ? !tx.ended : id === own) return tx.sends(text);
    },
  });
  watched.add(orm);
}

/** The same `db`, which tells when it is used. */
export const noticing = (db: object, tx: HandlerWatch, models = new Map<unknown, object>()): object =>
  new Proxy(db, {
    get(target, name) {
      tx.touches();
      const value: unknown = Reflect.get(target, name, target);
      if (isPrismaModel(value)) return models.getOrInsertComputed(name, () => noticing(value, tx));
      if (typeof value !== "function" || name === "constructor") return value;
      // Kysely's methods need the real object. Unlike `bind`, a proxy keeps the members of a function, such as those of `db.fn`.
      return new Proxy(value, {
        apply(method, _this, args): unknown {
          const call = (given: unknown[]): unknown => Reflect.apply(method, target, given);
          if (!nestingMethods.has(name)) return followDbCall(name, args, call(args));
          const inner = (given: object): object => noticing(given, tx);
          return name === "$transaction" ? nestPrisma(call, args, inner) : callNesting(call, args, { inner });
        },
      });
    },
    apply: (target, _this, args) => (
      tx.touches(),
      Reflect.apply(target as () => unknown, undefined, args) as unknown
    ),
  });

const isPrismaModel = (value: unknown): value is object =>
  typeof value === "object" && value !== null && hasMethods(value, "findUnique", "upsert");

/** The connections that an ORM uses for a transaction of the inbox, each with that ORM. Several ORMs may share a pool. */
const inTransaction = new WeakMap<object, { readonly orm: object }>();

/** Work in an ORM's transaction. `connection`: what the ORM sends its statements to, if that is known. */
export type WatchedWork = (db: object, connection: object | undefined) => Promise<void>;

/** Runs the ORM's transaction function, and tells handlers of the statements that they send with it. */
export async function watchedTransaction(
  { orm, kind }: { readonly orm: object; readonly kind: OrmKind },
  work: WatchedWork,
  connecting: Connecting,
): Promise<void> {
  let connection: object | undefined;
  const own = { orm };
  const watchedWork = async (db: object): Promise<void> => {
    const sender = await kind.senderOf?.(db);
    if (sender !== undefined) {
      [connection] = sender;
      inTransaction.set(connection, own);
      watchSender(sender);
    }
    await work(db, connection);
  };
  try {
    await outsideHandlers(() => kind.transaction(orm, watchedWork, connecting));
  } finally {
    // The ORM may have given it to the next transaction already.
    if (connection !== undefined && inTransaction.get(connection) === own) inTransaction.delete(connection);
  }
}

function watchSender([connection, method]: Sender): void {
  if (watched.has(connection)) return;
  watched.add(connection);
  if (method === "query") watchPgClient(connection);
  else watchKyselyConnection(connection);
  // The driver must not take the statements of the handler's own transaction for writes outside it.
  replaceMethod(connection, method, (call, args) =>
    inTransaction.has(connection) ? unseen(() => call(args)) : call(args),
  );
  followCalls(connection, method, ([query]) => {
    const holder = inTransaction.get(connection);
    // This includes handlers that have ended: their statements would run behind the COMMIT or ROLLBACK.
    if (holder !== undefined) return callingHandler(holder.orm)?.sends(textOf(query));
  });
}
