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

const prefix = "inbox_certify_";

/** One server for all certifications of this process. */
const own: { url?: Promise<string> } = {};

/** Prepares a database on this server, or on one that npm ships. Rejects with what `prepare` throws. */
export async function openDatabases(
  given: string | undefined,
  prepare: (url: string) => Promise<void>,
): Promise<Databases> {
  const { default: pg } = await importPackage<{ readonly default: typeof Pg }>("pg");
  const connectionString = given ?? (await (own.url ??= startTestServer()));
  const { host, port, user, password, database: main, ssl } = new pg.Client({ connectionString });
  if (ssl) {
    throw invalidOption(
      "A certification cuts connections to the database, so it cannot use TLS. Give it the URL of a local server, or none.",
    );
  }

  /** Each use has a connection of its own. One that stays open would keep the process alive. */
  async function withClient<Result>(
    database: string | undefined,
    use: (client: Pg.Client) => Promise<Result>,
  ): Promise<Result> {
    const client = new pg.Client({ host, port, user, password, database });
    client.on("error", ignore);
    await client.connect();
    return await use(client).finally(() => client.end());
  }
  const run = (text: string): Promise<unknown> => withClient(main, (client) => client.query(text));
  const dropAll = (condition: string): Promise<void> =>
    withClient(main, async (client) => {
      const text = `select datname as name from pg_database where datname like '${prefix}%' and ${condition}`;
      const { rows } = await client.query<{ name: string }>(text);
      for (const { name } of rows) await client.query(`drop database if exists ${name} with (force)`);
    });

  // A process that was killed, or that ran only some of the cases, leaves its databases.
  await dropAll(`split_part(datname, '_', 3)::bigint < extract(epoch from now()) - 3600`);
  const now = await withClient(main, async (client) => {
    const text = "select extract(epoch from now())::bigint::text as now";
    return (await client.query<{ now: string }>(text)).rows[0]!.now;
  });
  const template = `${prefix}${now}_${randomBytes(4).toString("hex")}`;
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
      await dropAll(`datname like '${template}%'`);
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
