import { hasCode, InboxError } from "../errors.ts";
import { storedSecretsPattern } from "../message/credential-headers.ts";
import { echoOf, ownHidden, type Hidden } from "../message/hidden.ts";
import { citusConnection } from "./citus-connection.ts";
import { connectionOver, type StoreCore } from "./connection.ts";
import { driverFor } from "./drivers/detect.ts";
import type { Driver, DriverConnection } from "./drivers/driver.ts";
import { leaveGoneServers } from "./drivers/gone-server.ts";
import { beginTransaction, notWanted } from "./transaction/lane-transaction.ts";
import { beginHistories, ownHistories } from "./history/destination-history.ts";
import { Lookups } from "./lookups/lookups.ts";
import { ownRoutes } from "./queue/route-names.ts";
import { raiseSequences } from "./raise-sequences.ts";
import { createSealer, type PayloadKeys } from "./sealer.ts";
import { checkSchema, findLoss } from "./schema/check-schema.ts";
import { vitalTables } from "./schema/lost-tables.ts";
import { quoteSchema } from "./schema/schema-name.ts";
import { beginInTime } from "./many-schemas/in-time.ts";
import { renewConnections } from "./many-schemas/renew-connections.ts";
import { homeName, schemaStores, type SchemaOf, type SchemaStores } from "./many-schemas/schema-stores.ts";
import { SilentSchemas } from "./many-schemas/silent-schemas.ts";
import type { Store } from "./store.ts";
import { aFlag, anything, aText, aWholeNumber, checkOptions } from "../util/options/option-rules.ts";
import { tuned } from "../util/tuning.ts";
import { findSilence } from "./many-schemas/find-silence.ts";

/** How the inbox uses a pool. */
export interface PostgresOptions {
  /** The schema that holds the inbox's tables, as given to `inbox migrate`. Default `inbox`. */
  readonly schema?: string | undefined;
  /** How long the store's own small statements wait for a connection, in milliseconds. Default 5,000. */
  readonly connectTimeoutMs?: number | undefined;
  /** With `pg`: whether the inbox's own statements, and those that you give a `name`, are prepared. Default true. Behind a pooler they never are. */
  readonly prepare?: boolean | undefined;
  /**
   * Keys to encrypt stored bodies with, and what may quote them: responses and error texts (AES-256-GCM). Default: everything
   * is stored as it came.
   */
  readonly payloadKeys?: PayloadKeys | undefined;
}

/** How the inbox uses many schemas through one pool. */
export interface ManySchemasOptions extends Omit<PostgresOptions, "schema"> {
  /**
   * Returns the schema of a message: `({ tenant }) => "tenant_" + tenant`. It must always return the same for the same message,
   * because the ids that were applied are there.
   */
  readonly schema: SchemaOf;
  /**
   * Which schemas belong to this application, with `*` for any characters, such as `tenant_*`. Default: all of the database that hold
   * an inbox.
   *
   * @remarks
   * The pattern matches only schemas that have the inbox's tables, so migrate a new tenant by its name. Each process scans these schemas
   * for left-over work every five seconds, and its relay every two. A scan visits at most 50 schemas a second. New work and a process's
   * own retries do not wait for the scan.
   *
   * One schema gets at most half of `lanes`, and a quarter of `maxInHand`. A transaction that takes more than two seconds stops counting
   * towards `lanes`, so that a locked schema does not stop the others. The consumer's name may have up to 64 bytes.
   *
   * Each route, and the relay, can keep a connection busy with a locked schema. It also takes two connections to move a message from the
   * schema `inbox` to its tenant's schema. A locked schema, or a Citus node that hangs, can occupy the whole pool for about five
   * seconds. The inbox then opens new connections, while the old PostgreSQL processes stay blocked.
   *
   * `inbox run`, `inbox relay` and `inbox console` work in all schemas at the same time. Most other commands begin with the schema
   * `inbox`, and then take each tenant's schema. `inbox doctor` and `inbox status` skip a schema that does not respond within 30
   * seconds, or is locked for five, and then exit with 1. Other commands keep waiting. `inbox waiting ID --retry-now` refuses if the id
   * has a delay in several schemas, so add `--schema` or `--tenant`.
   *
   * Health's `stuck` leaves out the messages that wait in the schema `inbox`. A tenant that no process has served yet may report paused
   * messages as stuck. An entry of the schema `inbox` says "Applied or passed on" after a retry or a repair, and so do entries from the
   * time before you had many schemas.
   */
  readonly schemas?: string | undefined;
}

/**
 * Any value but a string, for which the compiler's error quotes the advice. `Lower` is `never` unless the value has the methods of a
 * string. That is asked first, because a test of `Pool` alone would also refuse a type parameter of the caller.
 */
type NotUrl<Pool, Lower> = [Lower] extends [never]
  ? { readonly toLowerCase: Lower } | NonNullable<unknown> | null | undefined
  : unknown extends Pool
    ? unknown
    : [Pool] extends [string | undefined]
      ? "postgres() takes a pool, not a URL: new pg.Pool({ connectionString })"
      : Pool;

/**
 * The inbox's tables in PostgreSQL 14 or later, through your own pool: a `pg` Pool or a `postgres` client. The schema is
 * checked on first use: `schema-missing`, `schema-outdated` and `schema-newer` say what is wrong with it. Throws
 * `invalid-option` for anything that is neither.
 */
export function postgres<Pool, Lower = never>(pool: NotUrl<Pool, Lower>, options?: PostgresOptions): Store;
/** The inbox's tables in many schemas of one database, such as one for each tenant. See docs/advanced/many-schemas.md. */
export function postgres<Pool, Lower = never>(
  pool: NotUrl<Pool, Lower>,
  options: ManySchemasOptions,
): SchemaStores;
export function postgres(
  pool: unknown,
  options: PostgresOptions | ManySchemasOptions = {},
): Store | SchemaStores {
  checkOptions<Omit<ManySchemasOptions, "schema"> & { schema?: unknown }>("postgres: ", options, {
    schema: anything,
    connectTimeoutMs: aWholeNumber(1, 600_000),
    prepare: aFlag,
    payloadKeys: anything,
    schemas: aText,
  });
  const { wrap } = tuned(options, { wrap: (own: Driver): Driver => own });
  const plain = driverFor(pool, { prepare: options.prepare });
  const driver = wrap(leaveGoneServers({ ...plain, lookups: new Lookups(plain) }));
  const { schema = "inbox" } = options;
  if (typeof schema !== "function") return storeIn(schema, driver, options);
  const { schemas = "*" } = options as ManySchemasOptions;
  // Many schemas may wait for the connections of one pool.
  const patient = { ...options, connectTimeoutMs: options.connectTimeoutMs ?? 30_000 };
  const driverOf = renewConnections(driver);
  const silent = new SilentSchemas((name, before) => findSilence(driver, name, before));
  const storeOf = (name: string): Store => {
    if (name === homeName) return storeIn(name, driverOf(name), patient, true);
    const guard = (unguarded: Driver): Driver => silent.guard(unguarded, name);
    return { ...storeIn(name, guard(driverOf(name)), patient, true), guard };
  };
  return schemaStores({ driver, schemaOf: schema, pattern: schemas, storeOf, silent });
}

/** A table is missing, or a function or type that was dropped with it. */
const undefinedCodes = ["42P01", "42883", "42704"];

/** `leads`: whether handlers find the tables of this schema first, when they do not name one. */
function storeIn(
  schema: string,
  driver: Driver,
  options: Omit<PostgresOptions, "schema">,
  leads = false,
): Store {
  const quoted = quoteSchema(schema);
  let checked = false;
  let citus = false;
  /** The servers whose sequences were checked. A connection may not tell its server, so a lost one empties this. */
  const servers = new Set<string | undefined>();
  const forgetServers = (): void => servers.clear();
  let path = quoted;
  const hidden = (options as { readonly [ownHidden]?: Hidden })[ownHidden];
  const core: StoreCore = {
    driver,
    schema,
    sealer: createSealer(options.payloadKeys),
    hidden,
    hiddenEcho: echoOf(hidden),
    routes: (options as { readonly [ownRoutes]?: StoreCore["routes"] })[ownRoutes],
    histories: (options as { readonly [ownHistories]?: StoreCore["histories"] })[ownHistories],
    async lossBehind(error) {
      if (!undefinedCodes.some((code) => hasCode(error, code))) return undefined;
      const loss = await driver
        .connect(options.connectTimeoutMs ?? 5_000)
        .then((connection) => findLoss(connection, schema, vitalTables))
        // The caller reports the first error.
        .catch(() => undefined);
      if (loss === undefined) return undefined;
      checked = false;
      forgetServers();
      return loss;
    },
    async connect(timeoutMs = options.connectTimeoutMs ?? 5_000) {
      const connection = await driver.connect(timeoutMs);
      const server = connection.server?.();
      if (!server) connection.onLost(forgetServers);
      if (servers.has(server)) return citus ? citusConnection(connection) : connection;
      try {
        if (leads) beginInTime(connection);
        if (!checked) ({ citus } = await checkSchema(connection, schema));
        const own = connectionOver(core, (text, values) => connection.query(text, values));
        await raiseSequences(own);
        if (leads) {
          path = await pathFrom(connection, quoted);
          await connection.query("commit");
        }
        if (!checked && core.histories !== undefined)
          await beginHistories(own, core.histories, storedSecretsPattern(hidden?.redactHeaders));
        checked = true;
        servers.add(server);
        return citus ? citusConnection(connection) : connection;
      } catch (error) {
        connection.release();
        if (!hasCode(error, "57014")) throw (await core.lossBehind!(error)) ?? error;
        throw new InboxError("store-unavailable", `Schema "${schema}" does not answer.`, { cause: error });
      }
    },
  };
  return {
    ...core,
    async begin(name, begin) {
      // Not that of `core`: someone may have given this store another one.
      const connect = (): Promise<DriverConnection> => this.connect(begin.connectTimeoutMs);
      const next = begin.chain?.next(connect) ?? connect();
      const connection = "then" in next ? await next : next;
      if (begin.isWanted?.() === false) {
        connection.release();
        throw notWanted();
      }
      const tx = beginTransaction(core, connection, name, begin);
      if (leads) void connection.query(`set local search_path = ${path}`);
      return tx;
    },
  };
}

/** The search path of the connection, behind this schema. The server quotes it as `set` takes it. */
async function pathFrom(connection: DriverConnection, schema: string): Promise<string> {
  const { rows } = await connection.query<{ path: string }>("select current_setting('search_path') as path");
  return [schema, rows[0]?.path ?? ""].filter((part) => part !== "").join(", ");
}
