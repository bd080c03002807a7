import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type pg from "pg";
import { createInbox, type Inbox } from "../../../src/inbox/create-inbox.ts";
import type { InboxOptions } from "../../../src/inbox/options.ts";
import { createAdmin, type Admin } from "../../../src/operate/admin.ts";
import { postgres } from "../../../src/store/postgres.ts";
import type { Store } from "../../../src/store/store.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { installInbox, testPool, testSchema, type TestPoolOptions } from "../../support/postgres.ts";

/** A schema with an inbox and an account, in which operations are tried. */
export interface Place {
  readonly t: Scope;
  readonly pool: pg.Pool;
  readonly schema: string;
  readonly store: Store;
  readonly admin: Admin;
  /** Of the consumer `accounting`. */
  readonly inbox: Inbox;
  readonly inboxWith: (options: Partial<InboxOptions>) => Inbox;
  /** The first column of a query. */
  readonly column: (sql: string) => Promise<readonly unknown[]>;
  /** Runs `work` in a transaction of the caller. */
  readonly inTransaction: <T>(work: (tx: pg.PoolClient) => Promise<T>) => Promise<T>;
  /** Writes a file with a JSON object on each line, and returns its path. */
  readonly file: (lines: readonly object[]) => string;
}

export interface PlaceOptions extends Omit<TestPoolOptions, "schema"> {
  readonly url: string;
  /** Whether the schema is a distributed one of Citus. Default false. */
  readonly distributed?: boolean;
}

export async function openPlace(t: Scope, { distributed = false, ...options }: PlaceOptions): Promise<Place> {
  const { url } = options;
  const schema = await testSchema(t, url);
  await installInbox({ url, schema });
  const searchPath = `-c search_path=${schema},public`;
  const pool = await testPool(t, { ...options, options: [searchPath, options.options].join(" ") });
  await pool.query("create table account (id int primary key, balance bigint not null)");
  await pool.query("insert into account values (1, 0)");
  if (distributed) await pool.query("select citus_schema_distribute($1)", [schema]);
  const store = postgres(pool, { schema });
  const { logger } = keepLog();
  const inboxWith = (more: Partial<InboxOptions>): Inbox =>
    createInbox({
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
