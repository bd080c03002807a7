import type * as Pg from "pg";
import type postgresJs from "postgres";
import { codeOf, ignore, InboxError } from "../../errors.ts";
import { shapeOf } from "../../store/drivers/shapes.ts";
import { importPackage } from "../../util/import-package.ts";

/** A pool of `pg`, or a client of postgres.js. */
export type CommandPool = Pg.Pool | postgresJs.Sql;

export interface PoolLimits {
  readonly maxConnections: number;
  /** How long a statement may take, measured here. Only a pool of `pg` enforces it by itself. Default: no limit. */
  readonly answerMs?: number | undefined;
}

/** Without a URL, the driver reads libpq's variables. */
type MakePool = (url: string | undefined, limits: PoolLimits) => CommandPool;

/** A server that takes connections and does not answer counts as away after this time. */
const connectTimeoutMs = 10_000;

/** Loads `pg`, or else postgres.js. Throws `missing-package` if neither is installed. */
export async function loadDriver(): Promise<MakePool> {
  let cause: unknown;
  for (const load of [loadPg, loadPostgresJs]) {
    try {
      return await load();
    } catch (error) {
      if (codeOf(error) !== "missing-package") throw error;
      cause ??= error;
    }
  }
  const text = 'Neither the package "pg" nor "postgres" is installed. Run: npm install pg';
  throw new InboxError("missing-package", text, { cause });
}

/** Ends a pool. Without a timeout, postgres.js may wait forever after a lost connection. */
export const endPool = (pool: unknown): Promise<void> =>
  shapeOf(pool) === "postgres.js" ? (pool as postgresJs.Sql).end({ timeout: 5 }) : (pool as Pg.Pool).end();

async function loadPg(): Promise<MakePool> {
  const { default: pg } = await importPackage<{ readonly default: typeof Pg }>("pg");
  // As an option of the pool, the timeout would also end queries that wait for a free connection.
  class Client extends pg.Client {
    constructor(config?: Pg.ClientConfig) {
      super({ ...config, connectionTimeoutMillis: connectTimeoutMs });
    }
  }
  return (url, { maxConnections, answerMs }) => {
    const common: Pg.PoolConfig = {
      max: maxConnections,
      pipeline: true,
      application_name: "inbox",
      query_timeout: answerMs,
      Client,
    };
    const pool = new pg.Pool(url === undefined ? common : { ...common, connectionString: url });
    // An idle connection that the server closes is the pool's to replace; without a listener it ends the process.
    return pool.on("error", ignore);
  };
}

async function loadPostgresJs(): Promise<MakePool> {
  const { default: connect } = await importPackage<{ readonly default: typeof postgresJs }>("postgres");
  return (url, { maxConnections }) => {
    const options = {
      max: maxConnections,
      connect_timeout: connectTimeoutMs / 1_000,
      connection: { application_name: "inbox" },
      // The URL may lead to PgBouncer.
      prepare: false,
      // By default, notices go to stdout, between the command's data.
      onnotice: ignore,
    };
    return url === undefined ? connect(options) : connect(url, options);
  };
}
