import { ignore } from "../errors.ts";
import { knex, type Knex } from "./knex.ts";
import { kysely, type Kysely } from "./kysely.ts";
import { callNesting } from "./nesting.ts";
import {
  demandOf,
  endingThrough,
  hasMethods,
  missingIn,
  type DbWork,
  type OrmKind,
  type PgCounts,
} from "./orm-kind.ts";
import { replaceMethod } from "./replace-method.ts";

type PgPool = PgCounts & { readonly options?: { readonly max: number } };

interface EntityManager {
  /** Knex's transaction in version 6, and Kysely's in version 7. */
  getTransactionContext(): Knex | Kysely | undefined;
  getConnection(): { getKnex?(): Knex; getClient?(): Kysely; getNativeClient?(): Promise<PgPool> };
  fork(options?: { readonly keepTransactionContext: boolean }): EntityManager;
  transactional(work: DbWork<EntityManager>): Promise<void>;
  flush(): Promise<void>;
  clear(): void;
}

interface MikroOrm {
  readonly em: EntityManager;
  readonly config?: { getAll(): Settings };
}

interface Settings {
  /** The schema of the entities. */
  readonly schema?: string;
  readonly schemaGenerator?: {
    readonly ignoreSchema?: readonly string[];
    readonly skipTables?: readonly (string | RegExp)[];
    readonly skipViews?: readonly (string | RegExp)[];
    readonly ignoreRoutines?: boolean;
  };
}

/** The pool of each connection of version 7, which hands it out only through a promise. */
const pgPools = new WeakMap<object, PgPool>();

const isKnex = (context: Knex | Kysely): context is Knex => typeof context === "function";

/** MikroORM: `orm.em.transactional((em) => …)`. */
export const mikroOrm: OrmKind<MikroOrm, EntityManager> = {
  name: "MikroORM",
  isOrm: (given) => "em" in given && isManager(given.em as object),
  isTransaction: isManager,
  connectionOf(em) {
    const context = em.getTransactionContext();
    if (context === undefined) return undefined;
    return isKnex(context) ? knex.connectionOf(context) : kysely.connectionOf(context);
  },
  watch({ em }, calls) {
    const connection = em.getConnection();
    // Each manager and the decorator come here, unless their propagation makes no savepoint.
    replaceMethod(connection, "transactional", (call, args) => callNesting(call, args, {}));
    if (connection.getKnex !== undefined) knex.watch(connection.getKnex(), calls);
    else kysely.watch(connection.getClient!(), calls);
    // It rejects if the application has brought its own Kysely. The size of the pool then stays unknown.
    connection.getNativeClient?.().then((pool) => pgPools.set(connection, pool), ignore);
  },
  poolUse({ em }) {
    const connection = em.getConnection();
    const pgPool = pgPools.get(connection);
    if (pgPool?.options !== undefined) return { max: pgPool.options.max, demand: demandOf(pgPool) };
    const pool = connection.getKnex?.().client.pool;
    return pool && { max: pool.max, demand: pool.numUsed() + pool.numPendingAcquires() };
  },
  async senderOf(em) {
    const context = em.getTransactionContext()!;
    if (isKnex(context)) return [await context.client.acquireConnection(), "query"];
    const connection = await context.getExecutor().provideConnection((own) => Promise.resolve(own));
    return [connection, "executeQuery"];
  },
  transaction: ({ em }, work) => em.fork().transactional(work),
  lacks: ({ em }) => missingIn(em.getConnection(), "transactional"),
  schemaWarning: ({ config, em }, schema) =>
    config && schemaWarning(config.getAll(), schema, em.getConnection().getKnex === undefined),
  usesContext: true,
  // A manager remembers entities and filters, and the next handler of a shared transaction must not work with old ones.
  forHandler: (em, tx, shared) =>
    Object.assign(shared ? em.fork({ keepTransactionContext: true }) : em, endingThrough(tx)),
  async flush(em, ofTransaction) {
    await em.flush();
    if (em === ofTransaction) return;
    // The global manager stands for this one.
    await ofTransaction.flush();
    ofTransaction.clear();
  },
};

const lists = (names: readonly (string | RegExp)[], wanted: string): boolean =>
  names.some((name) => (typeof name === "string" ? name === wanted : wanted.search(name) >= 0));

const keepDefinitions =
  'Add skipViews: ["any_entry", "ledger", "seen"] and ignoreRoutines: true to schemaGenerator.';

/** MikroORM drops each table without an entity, in all schemas. Version 7 also drops views and functions. */
function schemaWarning(settings: Settings, schema: string, isVersion7: boolean): string | undefined {
  const {
    ignoreSchema = [],
    skipTables = [],
    skipViews = [],
    ignoreRoutines = false,
  } = settings.schemaGenerator ?? {};
  if (ignoreSchema.includes(schema)) return undefined;
  const dropsDefinitions = isVersion7 && !(ignoreRoutines && lists(skipViews, "ledger"));
  if (lists(skipTables, "message"))
    return dropsDefinitions
      ? `MikroORM's schema tool would drop the inbox's views or functions in schema "${schema}", and messages would fail. ${keepDefinitions}`
      : undefined;
  const advice =
    schema === (settings.schema ?? "public")
      ? `Your entities share that schema, so list the inbox's tables in schemaGenerator.skipTables.${dropsDefinitions ? ` ${keepDefinitions}` : ""}`
      : `Add schemaGenerator: { ignoreSchema: ["${schema}"] } to MikroORM's configuration.`;
  return `MikroORM's schema tool would drop the inbox's tables in schema "${schema}", and old messages would be applied again. ${advice}`;
}

function isManager(given: object): boolean {
  return hasMethods(given, "getTransactionContext", "transactional", "fork");
}
