import type { DbCall } from "./db-call.ts";
import { followCalls } from "./follow-calls.ts";
import { callingHandler, outsideHandlers, type HandlerWatch } from "./handler-scope.ts";
import { callNesting, nestingMethods } from "./nesting.ts";
import { hasMethods, textOf, type Connecting, type OrmKind, type Sender } from "./orm-kind.ts";
import { onlyReads } from "./only-reads.ts";
import { nestPrisma } from "./prisma/prisma-nesting.ts";

/** The ORMs and connections whose methods already tell what they do. */
const watched = new WeakSet<object>();

/** Handlers that have used the ORM itself, and not only objects that are derived from it. */
const borrowers = new WeakSet<HandlerWatch>();

/** How many connections each handler has asked for while it ran, and has not yet had a chance to use. */
const awaited = new WeakMap<HandlerWatch, number>();

/** Refuses changes that a running handler makes through the ORM outside its transaction, and warns of reads. */
export function watchOrm(orm: object, kind: OrmKind): void {
  if (watched.has(orm)) return;
  // After its end, work that a handler has started and not awaited may use the ORM as it likes. But the first refusal in a `Promise.all`
  // ends the handler while other branches still wait for their connections. They would commit, and a retry would repeat them.
  const running = (): HandlerWatch | undefined => {
    const tx = callingHandler(orm);
    return tx?.ended === false || (tx?.isRefused === true && awaited.get(tx)) ? tx : undefined;
  };
  const borrows = (): HandlerWatch | undefined => {
    const tx = callingHandler(orm);
    if (tx?.ended !== false) return undefined;
    borrowers.add(tx);
    tx.borrows?.();
    return tx;
  };
  kind.watch(orm, {
    leaves: () => running()?.leaves(),
    borrows,
    awaitsConnection() {
      const tx = borrows();
      if (tx === undefined) return;
      awaited.set(tx, (awaited.get(tx) ?? 0) + 1);
      // The ORM sends its first statement before the event loop turns.
      return () => void setImmediate(() => awaited.set(tx, awaited.get(tx)! - 1));
    },
    sends(text, id) {
      const tx = callingHandler(orm);
      if (tx?.ended === false || (tx?.db !== undefined && id !== undefined && id === kind.idOf?.(tx.db)))
        return tx.sends(text);
    },
    strays(text, connection) {
      const tx = connection !== undefined && inTransaction.has(connection) ? undefined : running();
      if (tx !== undefined && borrowers.has(tx) && !onlyReads(text)) tx.leaves();
      tx?.strays(text);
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
          if (!nestingMethods.has(name)) return noted(tx, { method: name, args }, call);
          const inner = (given: object): object => noticing(given, tx);
          return name === "$transaction" ? nestPrisma(call, args, inner) : callNesting(call, args, { inner });
        },
      });
    },
    apply: (target, _this, args) =>
      noted(tx, { args }, (given) => Reflect.apply(target as () => unknown, undefined, given)),
  });

/** Tells of a call before it is made, because it may send its statement at once. */
function noted(tx: HandlerWatch, call: DbCall, make: (args: unknown[]) => unknown): unknown {
  tx.touches(call);
  return (call.result = make(call.args));
}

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
  followCalls(connection, method, ([query]) => {
    const holder = inTransaction.get(connection);
    // This includes handlers that have ended: their statements would run behind the COMMIT or ROLLBACK.
    if (holder !== undefined) return callingHandler(holder.orm)?.sends(textOf(query));
  });
}
