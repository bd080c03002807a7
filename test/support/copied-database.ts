import { createHash, randomBytes } from "node:crypto";
import pg from "pg";
import { onTestEnd, type Scope } from "./cleanup.ts";
import { testUrl } from "./postgres.ts";

const templates = new Map<string, Promise<string>>();
/** It takes a third less time than the default. PostgreSQL 14 always copies files, and does not know the option. */
const strategy = process.env["TEST_POSTGRES"] === "14" ? "" : "strategy file_copy";

/**
 * Returns the URL of a database of the test's own, in which `scripts` have run. Copying a database takes a fraction of the time of a
 * migration, so they run once, in a template. Templates stay behind, so only the runner's temporary server has them.
 */
export async function copiedDatabase(t: Scope, scripts: readonly string[]): Promise<string> {
  const server = await testUrl();
  const name = newName();
  if (server === process.env["TEST_DATABASE_URL"])
    await run(server, [`create database ${name} template ${await templateOf(server, scripts)} ${strategy}`]);
  else await create(server, name, scripts);
  onTestEnd(t, () => run(server, [`drop database ${name} with (force)`]));
  return urlOf(server, name);
}

function templateOf(server: string, scripts: readonly string[]): Promise<string> {
  const name = `template_${createHash("sha256").update(scripts.join()).digest("hex").slice(0, 16)}`;
  if (!templates.has(name)) templates.set(name, ensure(server, name, scripts));
  return templates.get(name)!;
}

async function ensure(server: string, name: string, scripts: readonly string[]): Promise<string> {
  const client = new pg.Client({ connectionString: server });
  await client.connect();
  try {
    // Other test processes may need the same template.
    await client.query("select pg_advisory_lock(hashtext($1))", [name]);
    const { rowCount } = await client.query("select from pg_database where datname = $1", [name]);
    if (rowCount === 1) return name;
    const draft = newName();
    await create(server, draft, scripts);
    await client.query(`alter database ${draft} rename to ${name}`);
    return name;
  } finally {
    await client.end();
  }
}

async function create(server: string, name: string, scripts: readonly string[]): Promise<void> {
  await run(server, [`create database ${name}`]);
  // Checks of the functions take half of the time. Tests of the migration have them.
  await run(urlOf(server, name), ["set check_function_bodies = off", ...scripts]);
}

async function run(url: string, statements: readonly string[]): Promise<void> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    for (const statement of statements) await client.query(statement);
  } finally {
    await client.end();
  }
}

const newName = (): string => `test_${randomBytes(8).toString("hex")}`;

const urlOf = (server: string, name: string): string =>
  Object.assign(new URL(server), { pathname: `/${name}` }).href;
