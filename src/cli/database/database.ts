import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type * as Pg from "pg";
import type { ConsumerChanges } from "../../consumer/definition.ts";
import type { OpenConsumer } from "../../consumer/open-consumer.ts";
import { driverFor } from "../../store/drivers/detect.ts";
import { connectWhenAwake } from "../../store/drivers/wake-up.ts";
import { importPackage } from "../../util/import-package.ts";
import { joinLocalPostgres } from "../../testing/local-postgres/local-postgres.ts";
import type { Io } from "../io.ts";
import { UsageError } from "../exit-codes.ts";
import { endPool, loadDriver, type CommandPool, type PoolLimits } from "./load-driver.ts";

/** A connection to the database that the environment names. */
export interface Database {
  readonly pool: CommandPool;
  /** For people, without secrets: `localhost:5432/shop`. */
  readonly description: string;
  /** Ends the pool and leaves the local server, if that is what it is. Twice is harmless. */
  close(): Promise<void>;
}

export interface OpenOptions extends PoolLimits {
  /** What to do without DATABASE_URL and PG variables: start a local server, or use one that was started before. */
  readonly local: "start" | "existing";
}

/** Where `inbox run` keeps its own PostgreSQL, below the working directory. */
const localDirectory = join(".inbox", "postgres");

const libpqVariables = ["PGHOST", "PGHOSTADDR", "PGPORT", "PGUSER", "PGDATABASE", "PGSERVICE"];

/** The variable of the environment that names a database, if any. */
export const namingVariable = ({ env }: Io): string | undefined =>
  ["DATABASE_URL", ...libpqVariables].find((name) => env[name]?.trim());

export const notNamed =
  "No database is named. Set DATABASE_URL (postgres://host:5432/name), or PGHOST and the other variables of libpq. Commands do not read .env by themselves.";

/**
 * Connects by DATABASE_URL, or by libpq's variables, or to the PostgreSQL that npm ships under `.inbox/postgres`.
 * Throws `missing-package` with the install command if no driver is installed.
 */
export async function openDatabase(io: Io, options: OpenOptions): Promise<Database> {
  const makePool = await loadDriver();
  const { url, description, leave } = await findDatabase(io, options.local);
  const pool = makePool(url, options);
  let closing: Promise<void> | undefined;
  const close = (): Promise<void> => (closing ??= endPool(pool).then(leave));
  await wakeDatabase(io, pool).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return { pool, description, close };
}

/** Waits for a database that is waking up, and rejects if it does not. Leaves any other error for the command to meet and explain. */
export async function wakeDatabase(io: Io, pool: unknown): Promise<void> {
  let hasWaited = false;
  const notice = setTimeout(() => {
    hasWaited = true;
    io.say("Waiting up to a minute for the database to answer.");
  }, 10_000);
  try {
    (await connectWhenAwake(driverFor(pool))).release();
  } catch (error) {
    if (hasWaited) throw error;
  } finally {
    clearTimeout(notice);
  }
}

/** `openDatabase`, unless the command has a declared consumer. Its pool stays open until the program ends. */
export async function openPool(
  io: Io,
  options: OpenOptions,
  changes?: ConsumerChanges,
): Promise<Omit<Database, "pool"> & { readonly pool: unknown; readonly parts?: OpenConsumer }> {
  if (io.declared === undefined) return openDatabase(io, options);
  const { parts, description } = await io.declared.connect(io, options.local, changes);
  return { pool: parts.pool, parts, description, close: () => Promise.resolve() };
}

/** Where the database is. */
export interface Place {
  /** `undefined` if libpq's variables name it. */
  readonly url: string | undefined;
  readonly description: string;
  /** Leaves the local server, if that is what it is. */
  readonly leave: () => Promise<void>;
}

/** Finds the database that the environment names, or joins the local server. */
export async function findDatabase(io: Io, local: OpenOptions["local"]): Promise<Place> {
  const named = (url?: string): Place => ({
    url,
    description: describe(url, io.env),
    leave: () => Promise.resolve(),
  });
  const url = io.env["DATABASE_URL"]?.trim();
  if (url) return named(checkedUrl(url));
  if (namingVariable(io) !== undefined) return named();
  if (local === "existing" && !existsSync(localDirectory)) throw new UsageError(notNamed);
  io.say(`No DATABASE_URL: using the PostgreSQL that npm ships, in ${localDirectory}.`);
  keepOutOfGit();
  const { default: pg } = await importPackage<{ readonly default: typeof Pg }>("pg");
  const server = await joinLocalPostgres(localDirectory, pg);
  return { url: server.url, description: `127.0.0.1:${server.port}/postgres`, leave: () => server.leave() };
}

/** The directory holds data and a password. */
function keepOutOfGit(): void {
  const parent = dirname(localDirectory);
  mkdirSync(parent, { recursive: true });
  const path = join(parent, ".gitignore");
  if (!existsSync(path)) writeFileSync(path, "*\n");
}

/** The driver takes almost any text for a URL and then connects to somewhere else. */
function checkedUrl(url: string): string {
  if (/^postgres(ql)?:\/\//i.test(url) && URL.canParse(url)) return url;
  throw new UsageError("DATABASE_URL is not a PostgreSQL URL. It must look like postgres://host:5432/name.");
}

function describe(url: string | undefined, env: Io["env"]): string {
  if (url !== undefined) {
    const { host, pathname } = new URL(url);
    return `${host || env["PGHOST"] || "localhost"}${pathname}`;
  }
  return `${env["PGHOST"] ?? "localhost"}:${env["PGPORT"] ?? "5432"}/${env["PGDATABASE"] ?? env["PGUSER"] ?? ""}`;
}
