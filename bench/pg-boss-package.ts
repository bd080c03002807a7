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

const usualVersion = "12.40.0";

const directoryOf = (version: string): string => resolve(".cache", `pg-boss-${version}`);

/** Installs pg-boss on the first run, so that only those who measure need it. Returns its directory. */
export function installPgBoss(version = usualVersion): string {
  const directory = directoryOf(version);
  if (existsSync(join(directory, "package-lock.json"))) return directory;
  process.stderr.write(`Installing pg-boss in ${directory}\n`);
  const install = ["install", "--prefix", directory, "--no-audit", "--no-fund", "--loglevel", "error"];
  execFileSync("npm", [...install, `pg-boss@${version}`], { stdio: ["ignore", "ignore", "inherit"] });
  return directory;
}

/** Returns the class of the installed pg-boss. */
export const loadPgBoss = (): new (options: object) => Boss =>
  (createRequire(join(directoryOf(usualVersion), "package.json"))("pg-boss") as { PgBoss: new () => Boss })
    .PgBoss;
