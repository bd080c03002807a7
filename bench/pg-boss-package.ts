import { execFileSync } from "node:child_process";
import { existsSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import type pg from "pg";

interface Transaction {
  executeSql(statement: unknown, values: unknown): Promise<unknown>;
}

interface Boss {
  start(): Promise<unknown>;
  getDb(): { readonly pool: pg.Pool };
  createQueue(name: string, options?: object): Promise<void>;
  send(name: string, data: object, options: object): Promise<unknown>;
  insert(name: string, jobs: readonly object[]): Promise<unknown>;
  work(
    name: string,
    options: object,
    handler: (jobs: readonly { data: unknown }[], tx: Transaction) => Promise<void>,
  ): Promise<string>;
  notifyWorker(id: string): void;
}

const version = "12.40.0";

/** Where pg-boss is installed. */
export const directory = resolve(".cache", `pg-boss-${version}`);

/** Installs pg-boss on the first run, so that only those who measure need it. */
export function installPgBoss(): void {
  if (existsSync(join(directory, "package-lock.json"))) return;
  process.stderr.write(`Installing pg-boss in ${directory}\n`);
  const install = ["install", "--prefix", directory, "--no-audit", "--no-fund", "--loglevel", "error"];
  execFileSync("npm", [...install, `pg-boss@${version}`], { stdio: ["ignore", "ignore", "inherit"] });
}

/** Returns the class of the installed pg-boss. */
export const loadPgBoss = (): new (options: object) => Boss =>
  (createRequire(join(directory, "package.json"))("pg-boss") as { PgBoss: new () => Boss }).PgBoss;
