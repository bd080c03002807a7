// Follows docs/operations/migration-tools.md. Argument: a project with the package, pg, drizzle-orm, drizzle-kit and knex.
// After the inbox's script comes a migration with a mistake, which is then corrected. Then the script is added once more.
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import pg from "pg";
import { sqlStatements } from "../../src/util/sql-text/lexer.ts";
import { startTestServer } from "../../test/support/server.ts";
import { blocksOf, run, save, start, write } from "./reader.ts";

const project = process.argv[2]!;
const blocks = blocksOf("operations/migration-tools.md");
const server = await startTestServer();
const env = { DATABASE_URL: server.url };
const client = new pg.Client(server.url);
const orders = (table: string): string => `create table orders (id text); create index on ${table} (id);`;

try {
  await client.connect();
  await run(project, "npx --no-install inbox migrate", env);
  const expected = await installed();
  for (const tool of [drizzleKit, knex, prismaWhole, prismaByStatement]) {
    await empty();
    await tool();
    assert.deepEqual(await installed(), expected);
    assert.equal(await exists("orders_id_idx"), true);
    console.log(`${tool.name}: fine`);
  }
} finally {
  await client.end();
  await server.stop();
}

async function drizzleKit(): Promise<void> {
  const config = { dialect: "postgresql", schema: "empty.js", dbCredentials: { url: server.url } };
  write(join(project, "drizzle.config.json"), JSON.stringify(config));
  write(join(project, "empty.js"), "");
  await follow("drizzle-kit");
  await run(project, "npx --no-install drizzle-kit generate --custom --name orders");
  await failAndCorrect("drizzle-kit migrate", (sql) => write(join(project, "drizzle/0001_orders.sql"), sql));
  await follow("drizzle-kit");
}

async function knex(): Promise<void> {
  write(join(project, "knexfile.js"), `export default { client: "pg", connection: "${server.url}" };`);
  await follow("Knex");
  await failAndCorrect("knex migrate:latest", (sql) =>
    write(
      join(project, "migrations/20270102000000_orders.js"),
      `export const up = (knex) => knex.raw("${sql}"), down = () => {};`,
    ),
  );
  await run(project, "cp migrations/20270101000000_inbox.js migrations/20270103000000_inbox.js");
  assert.match(await run(project, "npx --no-install knex migrate:latest"), /: 1 migrations/);
}

/** Runs both migrations in an empty database, so that they share the tool's transaction. */
async function failAndCorrect(command: string, writeMigration: (sql: string) => void): Promise<void> {
  assert.equal(await exists("inbox.migration"), true);
  await empty();
  writeMigration(orders("odrers"));
  const { code, output } = await start(project, `npx --no-install ${command}`).ended;
  assert.equal(code, 1, output);
  assert.deepEqual([await exists("inbox.migration"), await exists("orders")], [false, false]);
  writeMigration(orders("orders"));
  await run(project, `npx --no-install ${command}`);
}

function prismaWhole(): Promise<void> {
  return asPrisma((script) => [script]);
}

function prismaByStatement(): Promise<void> {
  return asPrisma((script) =>
    sqlStatements(script).map((tokens) =>
      script.slice(tokens[0]!.at, tokens.at(-1)!.at + tokens.at(-1)!.text.length),
    ),
  );
}

/** Prisma downloads its engine from outside npm, so this sends the file in the two ways that the engine does. */
async function asPrisma(split: (script: string) => readonly string[]): Promise<void> {
  await follow("Prisma");
  const folder = join(project, "prisma/migrations");
  const script = readFileSync(join(folder, readdirSync(folder)[0]!, "migration.sql"), "utf8");
  for (const text of split(script)) await client.query(text);
  await assert.rejects(client.query(orders("odrers")), /odrers/);
  assert.equal(await exists("inbox.migration"), true);
  await client.query(orders("orders"));
  for (const text of split(script)) await client.query(text);
}

async function follow(tool: string): Promise<void> {
  for (const block of blocks.filter(({ section }) => section === tool)) {
    if (block.language === "sh") await run(project, block.text, env);
    else save(project, block);
  }
}

async function empty(): Promise<void> {
  await client.query("drop schema if exists inbox, drizzle, public cascade; create schema public");
}

async function exists(name: string): Promise<boolean> {
  return (await client.query("select where to_regclass($1) is not null", [name])).rowCount === 1;
}

/** The steps and functions of the inbox. */
async function installed(): Promise<readonly object[]> {
  const sql = `select name, version::text from inbox.migration union all
               select proname::text, md5(prosrc) from pg_proc where pronamespace = 'inbox'::regnamespace order by 1, 2`;
  return (await client.query<object>(sql)).rows;
}
