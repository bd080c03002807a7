import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import pg from "pg";
import { bundle } from "../../scripts/bundle.ts";
import { migrate } from "../../src/index.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";
import { packageSources } from "../support/package-sources.ts";
import { testPool, testUrl } from "../support/postgres.ts";

const root = resolve(import.meta.dirname, "../..");

export interface RunningExample {
  /** A pool on the example's database. */
  readonly pool: pg.Pool;
  /** What it has printed so far. */
  printed(): string;
  /** Sends SIGTERM, and resolves when the program has ended. Rejects if it failed. */
  stop(): Promise<void>;
}

/** A database of its own, with the inbox's tables and those of the example's tables.sql or README. */
export async function databaseOf(
  t: Scope,
  example: string,
): Promise<{ readonly url: string; readonly pool: pg.Pool }> {
  const server = new pg.Client({ connectionString: await testUrl() });
  await server.connect();
  const name = `example_${randomBytes(8).toString("hex")}`;
  await server.query(`create database ${name}`);
  onTestEnd(t, async () => {
    await server.query(`drop database ${name} with (force)`);
    await server.end();
  });
  const url = new URL(await testUrl());
  url.pathname = name;
  const pool = await testPool(t, { url: url.href });
  await migrate(pool);
  await pool.query(tablesOf(join(root, "examples", example)));
  return { url: url.href, pool };
}

function tablesOf(directory: string): string {
  const file = join(directory, "tables.sql");
  if (existsSync(file)) return readFileSync(file, "utf8");
  return /^```sql\n([\s\S]*?)^```/m.exec(readFileSync(join(directory, "README.md"), "utf8"))![1]!;
}

/** Starts an example as its README says, such as `nestjs/main.ts`. `rows`: what its tables hold before. */
export async function startExample(
  t: Scope,
  path: string,
  env: Readonly<Record<string, string>>,
  rows = "",
): Promise<RunningExample> {
  const { url, pool } = await databaseOf(t, path.split("/")[0]!);
  await pool.query(rows);
  const program = await bundle(join(root, "examples", path), packageSources);
  const child = spawn(process.execPath, [program], {
    cwd: root,
    env: { ...process.env, ...env, DATABASE_URL: url },
    stdio: ["ignore", "pipe", "pipe"],
  });
  let printed = "";
  child.stdout.on("data", (chunk: Buffer) => (printed += chunk.toString()));
  let errors = "";
  child.stderr.on("data", (chunk: Buffer) => (errors += chunk.toString()));
  const ended = new Promise<string>((done) => {
    child.once("close", (code, signal) => done(`${code ?? signal}\n${errors}`));
  });
  onTestEnd(t, async () => {
    child.kill("SIGKILL");
    await ended;
  });
  return {
    pool,
    printed: () => printed,
    async stop() {
      child.kill("SIGTERM");
      const end = await ended;
      if (!/^(?:0|SIGTERM)\n/.test(end)) throw new Error(`${path} ended with ${end}`);
    },
  };
}
