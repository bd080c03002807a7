import { randomBytes } from "node:crypto";
import { subscribe } from "node:diagnostics_channel";
import pg from "pg";
import { hasCode } from "../../src/errors.ts";
import { printMigrations } from "../../src/store/schema/install.ts";
import { Permits } from "../../src/util/permits.ts";
import { onTestEnd, type Scope } from "./cleanup.ts";
import { reusableSchema, type ReusableSchema } from "./reusable-schema.ts";
import { startTestServer } from "./server.ts";

export { ownServer } from "./server.ts";

export interface TestDatabase {
  /** The server all tests share. */
  readonly url: string;
  /** A schema of the test's own, already created, dropped after the test. */
  readonly schema: string;
  /** A pool whose connections find unqualified tables in that schema. */
  readonly pool: pg.Pool;
}

export interface TestPoolOptions extends pg.PoolConfig {
  /** Where unqualified names are looked for. Default: the server's own search path. */
  readonly schema?: string | undefined;
  /** Default: the server all tests share. */
  readonly url?: string | undefined;
}

let shared: Promise<string> | undefined;

/** The URL of the server that all tests share: DATABASE_URL, or the runner's. A file that runs alone starts one. */
export function testUrl(): Promise<string> {
  const given = process.env["DATABASE_URL"] || process.env["TEST_DATABASE_URL"];
  return (shared ??= given ? Promise.resolve(given) : startTestServer().then((server) => server.url));
}

/** A schema and a pool of the test's own. */
export async function testDatabase(t: Scope, options: TestPoolOptions = {}): Promise<TestDatabase> {
  const url = options.url ?? (await testUrl());
  const schema = await testSchema(t, url);
  return { url, schema, pool: await testPool(t, { schema, ...options }) };
}

const spareSchemas: ReusableSchema[] = [];
let processesStarted = 0;
subscribe("child_process", () => processesStarted++);

/**
 * A pool and a schema with the inbox installed. An earlier test of this process may have used the schema. For a new one, call
 * `testDatabase` and `installInbox`.
 */
export async function inboxDatabase(t: Scope, options: TestPoolOptions = {}): Promise<TestDatabase> {
  const url = options.url ?? (await testUrl());
  // Spare schemas stay behind, so only the runner's temporary server has them.
  if (url !== process.env["TEST_DATABASE_URL"]) {
    const database = await testDatabase(t, options);
    await installInbox(database);
    return database;
  }
  const schema = spareSchemas.pop() ?? (await installReusable(url));
  const startedBefore = processesStarted;
  onTestEnd(t, async () => {
    // A process of this test may outlive it, and must not write into the next test's tables.
    if (processesStarted === startedBefore && (await schema.reset())) spareSchemas.push(schema);
    else await dropSchema(schema.name);
  });
  return { url, schema: schema.name, pool: await testPool(t, { schema: schema.name, ...options }) };
}

async function installReusable(url: string): Promise<ReusableSchema> {
  const schema = newSchemaName();
  await installInbox({ url, schema });
  return await reusableSchema((admins ??= adminPool(url)), schema);
}

const newSchemaName = (): string => `test_${randomBytes(8).toString("hex")}`;

/** Creates a schema with a name of its own and drops it, with all that is in it, after the test. */
export async function testSchema(t: Scope, url?: string): Promise<string> {
  const schema = newSchemaName();
  await admin(`create schema ${schema}`, url);
  onTestEnd(t, () => dropSchema(schema, url));
  return schema;
}

/** The server may still work for a process that the test has killed. PostgreSQL then ends either in a deadlock. */
async function dropSchema(schema: string, url?: string): Promise<void> {
  const drop = (): Promise<void> => admin(`drop schema ${schema} cascade`, url);
  await drop().catch((error: unknown) => (hasCode(error, "40P01") ? drop() : Promise.reject(error as Error)));
}

/** A pool with pipelining, ended after the test. Fails the test if a connection was not given back. */
export async function testPool(t: Scope, options: TestPoolOptions = {}): Promise<pg.Pool> {
  const { schema, url, ...config } = options;
  const pool = new pg.Pool({
    connectionString: url ?? (await testUrl()),
    pipeline: true,
    max: 10,
    ...(schema === undefined ? {} : { options: `-c search_path=${schema},public` }),
    ...config,
  });
  pool.on("error", () => undefined);
  onTestEnd(t, async () => {
    if (pool.ending) return;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<never>((_, reject) => {
      timer = setTimeout(() => reject(new Error("A connection was not given back to the pool.")), 10_000);
    });
    try {
      await Promise.race([pool.end(), late]);
    } finally {
      clearTimeout(timer);
    }
  });
  return pool;
}

/**
 * Installs the inbox's tables in a test's schema, over connections that know the catalog already. It sends the script of
 * `inbox migrate --print`, which needs only one round trip.
 */
export async function installInbox({ url, schema }: Pick<TestDatabase, "url" | "schema">): Promise<void> {
  const script = await printMigrations({ schema });
  await installs.with(() => withAdmins(url, (pool) => pool.query(script)));
}

/** Fewer than the pool's connections, so that one is left for other statements. */
const installs = new Permits(3);

/** Runs a statement that belongs to no test's pool. */
const admin = async (statement: string, url?: string): Promise<void> =>
  withAdmins(url ?? (await testUrl()), (pool) => pool.query(statement));

let admins: pg.Pool | undefined;

async function withAdmins(url: string, work: (pool: pg.Pool) => Promise<unknown>): Promise<void> {
  if (url === (await testUrl())) return void (await work((admins ??= adminPool(url))));
  // A server of the test's own ends with the test.
  const pool = adminPool(url);
  await work(pool).finally(() => pool.end());
}

function adminPool(url: string): pg.Pool {
  const pool = new pg.Pool({
    connectionString: url,
    max: 4,
    idleTimeoutMillis: 0,
    allowExitOnIdle: true,
    // A test that leaves a transaction open is to fail, not to hang. Tests of the migration check the functions.
    options: "-c lock_timeout=10s -c check_function_bodies=off",
  });
  pool.on("error", () => undefined);
  return pool;
}
