import { randomBytes } from "node:crypto";
import type * as Pg from "pg";
import { hasCode, ignore, invalidOption } from "../errors.ts";
import { importPackage } from "../util/import-package.ts";
import { startFaultProxy, type FaultProxy } from "./fault-proxy.ts";
import { startTestServer } from "./server.ts";

/** Makes a database for each case: a copy of one that was prepared once. */
export interface Databases {
  /** All connections of the handler's inbox go through this. */
  readonly network: FaultProxy;
  /** Runs `use` with a new database, and drops it. `url` leads through `network`; `client` does not. */
  withCopy<Result>(use: (url: string, client: Pg.Client) => Promise<Result>): Promise<Result>;
  close(): Promise<void>;
}

/** A server on which tests create databases. */
export interface TestServer {
  readonly pg: typeof Pg;
  readonly url: string;
  /** The parts of `url`. */
  readonly address: Pick<Pg.Client, "host" | "port" | "user" | "password" | "ssl">;
  /** Each use has a connection of its own. One that stays open would keep the process alive. */
  withClient<Result>(
    database: string | undefined,
    use: (client: Pg.Client) => Promise<Result>,
  ): Promise<Result>;
  run(text: string): Promise<unknown>;
  /** Returns a name for a new database, and drops those with this prefix that are older than an hour. */
  newName(prefix: "inbox_certify_" | "inbox_test_"): Promise<string>;
  /** Drops the databases whose names begin with one of `newName`. */
  drop(name: string): Promise<void>;
}

/** One server for all tests of this process. */
const own: { url?: Promise<string> } = {};

/** Uses the server at this URL, or starts the one that npm ships. */
export async function testServer(given: string | undefined): Promise<TestServer> {
  const { default: pg } = await importPackage<{ readonly default: typeof Pg }>("pg");
  const url = given ?? (await (own.url ??= startTestServer()));
  const { host, port, user, password, database: main, ssl } = new pg.Client({ connectionString: url });
  const address = { host, port, user, password, ssl };

  const withClient: TestServer["withClient"] = async (database, use) => {
    const client = new pg.Client({ ...address, database });
    client.on("error", ignore);
    await client.connect();
    return await use(client).finally(() => client.end());
  };
  async function dropAll(client: Pg.Client, condition: string): Promise<void> {
    const text = `select quote_ident(datname) as name from pg_database where ${condition}`;
    const { rows } = await client.query<{ name: string }>(text);
    for (const { name } of rows) await client.query(`drop database if exists ${name} with (force)`);
  }
  return {
    pg,
    url,
    address,
    withClient,
    run: (text) => withClient(main, (client) => client.query(text)),
    newName: (prefix) =>
      withClient(main, async (client) => {
        // A process that was killed, or that ran only some of its tests, leaves its databases.
        const madeAt = `substring(datname from '^${prefix}([0-9]{10})_[0-9a-f]{8}(?:_[0-9]+)?$')::bigint`;
        await dropAll(client, `${madeAt} < extract(epoch from now()) - 3600`);
        const text = "select extract(epoch from now())::bigint::text as now";
        const { now } = (await client.query<{ now: string }>(text)).rows[0]!;
        return `${prefix}${now}_${randomBytes(4).toString("hex")}`;
      }),
    drop: (name) => withClient(main, (client) => dropAll(client, `starts_with(datname, '${name}')`)),
  };
}

/** Prepares a database on this server, or on one that npm ships. Rejects with what `prepare` throws. */
export async function openDatabases(
  given: string | undefined,
  prepare: (url: string) => Promise<void>,
): Promise<Databases> {
  const { address, withClient, run, newName, drop } = await testServer(given);
  const { host, port, user, password, ssl } = address;
  if (ssl) {
    throw invalidOption(
      "A certification cuts connections to the database, so it cannot use TLS. Give it the URL of a local server, or none.",
    );
  }
  const template = await newName("inbox_certify_");
  const network = await startFaultProxy(
    host.startsWith("/") ? { path: `${host}/.s.PGSQL.${port}` } : { host, port },
  );
  const urlOf = (database: string): string => {
    const url = new URL(`postgres://${network.host}:${network.port}/${database}`);
    url.username = encodeURIComponent(user ?? "");
    url.password = encodeURIComponent(password ?? "");
    return url.href;
  };
  let copies = 0;
  const databases: Databases = {
    network,
    async withCopy(use) {
      const name = `${template}_${copies++}`;
      await run(`create database ${name} template ${template}`).catch((cause: unknown) => {
        if (!hasCode(cause, "55006")) throw cause;
        throw new Error("Prepare left a connection to its database open. Close it at the end of prepare.", {
          cause,
        });
      });
      try {
        return await withClient(name, (client) => use(urlOf(name), client));
      } finally {
        await run(`drop database ${name} with (force)`);
      }
    },
    async close() {
      await network.close();
      await drop(template);
    },
  };
  try {
    await run(`create database ${template}`);
    await prepare(urlOf(template));
    return databases;
  } catch (error) {
    await databases.close();
    throw error;
  }
}
