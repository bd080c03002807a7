import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import pg from "pg";
import { startServer, type ServerOptions } from "../src/testing/local-postgres/server.ts";
import { killWithUs } from "../test/support/kill-with-us.ts";

export interface Server {
  readonly url: string;
  stop(): Promise<void>;
}

/** DATABASE_URL, or the PostgreSQL that npm ships, with its settings as they come: fsync and synchronous_commit on. */
export async function benchServer(settings: ServerOptions["settings"] = {}): Promise<Server> {
  const given = process.env["DATABASE_URL"];
  if (given !== undefined && given !== "") return { url: given, stop: () => Promise.resolve() };
  const server = await startServer({
    directory: resolve(".cache", "bench-server"),
    settings: { shared_buffers: "256MB", max_wal_size: "4GB", ...settings },
  });
  const guard = killWithUs(server.pid);
  return {
    url: server.url,
    async stop() {
      await server.stop();
      guard.cancel();
    },
  };
}

/** A schema with a fresh account table; dropped by `drop`. */
export async function freshSchema(
  url: string,
  accounts: number,
): Promise<{ schema: string; drop: () => Promise<void> }> {
  const schema = `bench_${randomUUID().replaceAll("-", "")}`;
  await admin(url, [
    `create schema ${schema}`,
    `create table ${schema}.account (id int primary key, balance bigint not null default 0) with (fillfactor = 50)`,
    `insert into ${schema}.account (id) select generate_series(1, ${accounts})`,
    `vacuum analyze ${schema}.account`,
    "checkpoint",
  ]);
  return { schema, drop: () => admin(url, [`drop schema ${schema} cascade`]) };
}

export async function admin(url: string, statements: readonly string[]): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    for (const statement of statements) await client.query(statement);
  } finally {
    await client.end();
  }
}

/** The sum of all balances: what really took effect. */
export async function total(pool: pg.Pool): Promise<number> {
  const { rows } = await pool.query<{ total: string }>("select sum(balance)::bigint as total from account");
  return Number(rows[0]?.total ?? 0);
}

export const benchPool = (url: string, schema: string, max: number, pipeline: boolean): pg.Pool =>
  new pg.Pool({ connectionString: url, options: `-c search_path=${schema}`, max, pipeline });

export const median = (values: readonly number[]): number => quantile(values, 0.5);

/** The value below which this part of the values lies. */
export function quantile(values: readonly number[], part: number): number {
  const sorted = [...values].sort((a, b) => a - b);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? Number.NaN;
}
