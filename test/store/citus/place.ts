import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type pg from "pg";
import type { Sql } from "postgres";
import { createAdmin } from "../../../src/operate/admin.ts";
import type { Admin } from "../../../src/operate/admin-types.ts";
import { postgres } from "../../../src/store/postgres.ts";
import type { Store } from "../../../src/store/store.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { installInbox, testPool, testSchema, type TestPoolOptions } from "../../support/postgres.ts";
import { TestRoute, type TestRouteOptions } from "../../support/route.ts";

export const citusUrl = process.env["CITUS_URL"] ?? "";

/** Options of a test that needs a cluster. CI has none: there, statements.slow.test.ts keeps the statements within what Citus takes. */
export const onCluster = { skip: citusUrl === "" && "CITUS_URL is not set", timeout: 600_000 };

/** A schema with an inbox and an account, in which operations are tried. */
export interface Place {
  readonly t: Scope;
  readonly pool: pg.Pool;
  readonly schema: string;
  readonly store: Store;
  readonly admin: Admin;
  /** Of the consumer `accounting`. */
  readonly inbox: TestRoute;
  readonly inboxWith: (options: Partial<TestRouteOptions>) => TestRoute;
  /** The first column of a query. */
  readonly column: (sql: string) => Promise<readonly unknown[]>;
  /** Runs `work` in a transaction of the caller. */
  readonly inTransaction: <T>(work: (tx: pg.PoolClient) => Promise<T>) => Promise<T>;
  /** Writes a file with a JSON object on each line, and returns its path. */
  readonly file: (lines: readonly object[]) => string;
}

export interface PlaceOptions extends Omit<TestPoolOptions, "schema"> {
  readonly url: string;
  /** What Citus distributes: the whole schema, or only the accounts, by their id. Default: nothing. */
  readonly distributed?: "schema" | "accounts";
  /** Makes a client of postgres.js for the store. Default: the store uses the pool. */
  readonly storeOn?: (searchPath: string) => Sql;
}

/** The statement of docs/advanced/scaling.md that lets Citus manage the inbox's tables. */
export function recipeFor(schema: string): string {
  const page = readFileSync(join(import.meta.dirname, "../../../docs/advanced/scaling.md"), "utf8");
  return /```sql\n(select citus_add_local[^`]+)```/.exec(page)![1]!.replace("'inbox'", `'${schema}'`);
}

export async function openPlace(
  t: Scope,
  { distributed, storeOn, ...options }: PlaceOptions,
): Promise<Place> {
  const { url } = options;
  const schema = await testSchema(t, url);
  await installInbox({ url, schema });
  const searchPath = `-c search_path=${schema},public`;
  const pool = await testPool(t, { ...options, options: [searchPath, options.options].join(" ") });
  if (distributed === "accounts") await pool.query(recipeFor(schema));
  await pool.query("create table account (id int primary key, balance bigint not null)");
  await pool.query("insert into account values (1, 0)");
  if (distributed === "schema") await pool.query("select citus_schema_distribute($1)", [schema]);
  if (distributed === "accounts")
    await pool.query("select create_distributed_table('account', 'id', shard_count => 4)");
  const store = postgres(storeOn?.(`${schema},public`) ?? pool, { schema });
  const { logger } = keepLog();
  const inboxWith = (more: Partial<TestRouteOptions>): TestRoute =>
    new TestRoute({
      store,
      consumer: "accounting",
      retry: { delayMs: 10, maxAttempts: 2 },
      transactions: "shared",
      logger,
      ...more,
    });
  const directory = mkdtempSync(join(tmpdir(), "inbox-operations-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true }));
  let files = 0;
  return {
    ...{ t, pool, schema, store, inboxWith, inbox: inboxWith({}), admin: createAdmin({ store }) },
    column: async (sql) =>
      (await pool.query({ text: sql, rowMode: "array" })).rows.map((row) => (row as unknown[])[0]),
    async inTransaction(work) {
      const client = await pool.connect();
      try {
        await client.query("begin");
        const answer = await work(client);
        await client.query("commit");
        return answer;
      } finally {
        client.release();
      }
    },
    file(lines) {
      const path = join(directory, `${++files}.ndjson`);
      writeFileSync(path, lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
      return path;
    },
  };
}
