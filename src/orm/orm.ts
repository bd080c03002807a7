import { AsyncResource } from "node:async_hooks";
import { ignore, invalidOption } from "../errors.ts";
import { drizzle } from "./drizzle.ts";
import { callingTurn, inHandler, inTurn, type HandlerWatch } from "./handler-scope.ts";
import { knex } from "./knex.ts";
import { kysely } from "./kysely.ts";
import { mikroOrm } from "./mikro-orm.ts";
import type { Connecting, DbWork, OrmKind, PoolUse, Queries } from "./orm-kind.ts";
import { pgPool } from "./pg-pool.ts";
import { postgresJs } from "./postgres-js-on.ts";
import { prisma } from "./prisma/prisma.ts";
import { prisma8 } from "./prisma-8.ts";
import { sequelize } from "./sequelize.ts";
import { typeorm } from "./typeorm.ts";
import { followBuilders } from "./unsent/follow-builders.ts";
import { noticing, watchedTransaction, watchOrm, type WatchedWork } from "./watch-orm.ts";

const kinds: readonly OrmKind[] = [drizzle, kysely, knex, prisma, prisma8, typeorm, sequelize, mikroOrm];
const drivers = [pgPool, postgresJs] as unknown as readonly OrmKind[];

/** Which ORM an object belongs to, as what opens transactions or as one transaction. */
export const kindOf = (given: unknown, among = kinds): OrmKind | undefined =>
  (typeof given === "object" || typeof given === "function") && given !== null
    ? among.find((kind) => kind.isOrm(given) || kind.isTransaction(given))
    : undefined;

/** The consumer's ORM. */
export interface Orm extends Pick<
  OrmKind,
  "name" | "connectionOf" | "sharesPool" | "isNested" | "untroubled"
> {
  /**
   * Makes the `db` of a handler on the lane's own connection. Missing if the ORM must open the lane's transaction
   * itself.
   */
  readonly on?:
    ((tx: Queries, afterCommit: (callback: () => void) => void) => object | Promise<object>) | undefined;
  /** See `OrmKind.sourceOf`. */
  readonly source: object | undefined;
  /** See `OrmKind.configured`. */
  configured(): object | undefined;
  /** What the user must know about the ORM's version and settings. `schema` has the inbox's tables. */
  warnings(schema: string): readonly string[];
  /** Runs the ORM's transaction function, which begins and commits. */
  transaction(work: WatchedWork, connecting: Connecting): PromiseLike<unknown>;
  /** The same object for all users of its pool. */
  readonly pool: object;
  poolUse(): PoolUse | undefined;
  /** Makes the `db` of a handler in a transaction that the ORM opened. */
  forHandler(db: object, tx: Queries & HandlerWatch): object;
  /** Calls a handler with its `db`, and tells its `tx` what it does through the ORM. */
  call(tx: HandlerWatch, db: object, handler: (db: object) => unknown): unknown;
  /** Sends what the ORM has kept back of a handler's changes. */
  readonly flush?: ((db: object) => Promise<void>) | undefined;
}

/** Checks the option `orm`. `driver`: that of the inbox's own pool. Throws `invalid-option`. */
export function ormFrom(given: unknown, driver: string): Orm {
  const kind = kindOf(given, drivers) ?? kindOf(given);
  if (kind === undefined || !kind.isOrm(given as object)) {
    throw invalidOption(
      kind === undefined
        ? "orm takes your Drizzle, Kysely or Knex database, a client of Prisma 6 to 8, a TypeORM DataSource, a Sequelize, a MikroORM, a Pool of pg, or a client of postgres.js."
        : `orm takes the ${kind.name} object that opens transactions, and was given a transaction.`,
    );
  }
  const orm = given as object;
  const wanted = kind.driverOf?.(orm);
  if (wanted !== undefined && wanted !== driver) {
    throw invalidOption(
      `${kind.name} uses the driver "${wanted}" here, and the inbox's store "${driver}". Give the consumer a pool of "${wanted}".`,
    );
  }
  const missing = kind.lacks?.(orm) ?? [];
  watchOrm(orm, kind);
  followBuilders(orm, kind);
  const on = async (tx: Queries, afterCommit: (callback: () => void) => void): Promise<object> => {
    const db = await firstDb((work) => kind.on!(orm, tx, work));
    kind.followCommit?.(db, afterCommit);
    return db;
  };
  /** The transactions that the ORM has opened, by their `db` and by those of their handlers. */
  const opened = new WeakMap<object, Opened>();
  return {
    ...kind,
    source: kind.sourceOf?.(orm),
    configured: () => kind.configured?.(orm),
    warnings: (schema) =>
      [versionWarning(kind.name, missing), kind.joinWarning?.(orm), kind.schemaWarning?.(orm, schema)].filter(
        (text) => text !== undefined,
      ),
    on: kind.on && ((tx, afterCommit) => kind.onAtOnce?.(orm, tx) ?? on(tx, afterCommit)),
    transaction(work, connecting) {
      const noted: WatchedWork = (db, client) => {
        const context = kind.usesContext === true ? new AsyncResource("inbox transaction") : undefined;
        opened.set(db, { db, context, shared: connecting.shared });
        return work(db, client);
      };
      return watchedTransaction({ orm, kind }, noted, connecting);
    },
    pool: kind.poolOf?.(orm) ?? orm,
    poolUse: () => kind.poolUse?.(orm),
    call(tx, db, handler) {
      const call = (): unknown =>
        inHandler(orm, tx, () => handler(kind.lazy === true ? noticing(db, tx) : db));
      const context = opened.get(db)?.context;
      return context === undefined ? call() : context.runInAsyncScope(inTurn, undefined, callingTurn(), call);
    },
    forHandler(db, tx) {
      const transaction = opened.get(db)!;
      const own = kind.forHandler?.(db, tx, transaction.shared) ?? db;
      opened.set(own, transaction);
      return own;
    },
    flush: kind.flush && ((db) => kind.flush!(db, opened.get(db)!.db)),
  };
}

const versionWarning = (name: string, missing: readonly string[]): string | undefined =>
  missing.length === 0
    ? undefined
    : `This version of ${name} lacks ${missing.join(", ")}, which the inbox needs to keep a handler's writes in its transaction. ` +
      "Writes may be lost or doubled. Use a version that docs/reference/tested.md lists.";

interface Opened {
  readonly db: object;
  /** The async context of the ORM's callback. Handlers run in it, as they would by hand. */
  readonly context: AsyncResource | undefined;
  readonly shared: boolean;
}

/**
 * What a transaction function passes to its work. The work never ends, so the function sends no COMMIT: the inbox does.
 * Nothing holds on to it, so it is collected like any other garbage.
 */
const firstDb = (transaction: (work: DbWork<object>) => PromiseLike<unknown>): Promise<object> =>
  new Promise((resolve, reject) => {
    transaction((db) => {
      resolve(db);
      return new Promise(ignore);
    }).then(ignore, reject);
  });
