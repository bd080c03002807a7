import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import pg from "pg";
import { joinLocalPostgres, type LocalPostgres } from "../../src/testing/local-postgres/local-postgres.ts";
import { startServer } from "../../src/testing/local-postgres/server.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";

function newDirectory(t: Scope): string {
  const directory = mkdtempSync(join(tmpdir(), "inbox-local-"));
  onTestEnd(t, () => rmSync(directory, { recursive: true, force: true, maxRetries: 5 }));
  return directory;
}

/** Joins as a command does, and leaves at the end of the test. */
async function joinHere(t: Scope, directory: string): Promise<LocalPostgres> {
  const server = await joinLocalPostgres(directory, pg);
  onTestEnd(t, () => server.leave());
  return server;
}

async function query(url: string, text: string): Promise<unknown[]> {
  const client = new pg.Client({ connectionString: url });
  await client.connect();
  try {
    return (await client.query<Record<string, unknown>>(text)).rows;
  } finally {
    await client.end();
  }
}

const runs = (directory: string): boolean => existsSync(join(directory, "data/postmaster.pid"));

test("commands share one server: the last one stops it, and the next one finds the data", async (t) => {
  const directory = newDirectory(t);
  const [first, second] = await Promise.all([joinHere(t, directory), joinHere(t, directory)]);
  assert.equal(first.port, second.port);
  await query(first.url, "create table kept as select 42 as answer");
  await first.leave();
  assert.deepEqual(await query(second.url, "select answer from kept"), [{ answer: 42 }]);
  await second.leave();
  assert.equal(runs(directory), false);

  const third = await joinHere(t, directory);
  assert.deepEqual(await query(third.url, "select answer from kept"), [{ answer: 42 }]);
  await third.leave();
});

test("a server that crashed is started again with what was committed", async (t) => {
  const directory = newDirectory(t);
  const crashed = await startServer({ directory });
  await query(crashed.url, "create table kept as select 42 as answer");
  await crashed.stop("SIGKILL");
  assert.equal(runs(directory), true);

  const { url, leave } = await joinHere(t, directory);
  assert.deepEqual(await query(url, "select answer from kept"), [{ answer: 42 }]);
  await leave();
});

test("the server listens on loopback, asks for a password, keeps fsync on, and does not see our environment", async (t) => {
  process.env["TEST_API_TOKEN"] = "s3cret";
  const server = await startServer({ directory: newDirectory(t), settings: { work_mem: "5MB" } });
  delete process.env["TEST_API_TOKEN"];
  onTestEnd(t, () => server.stop());
  const names = "'listen_addresses', 'fsync', 'work_mem', 'unix_socket_directories'";
  const shown = `select string_agg(name || '=' || setting, ' ' order by name) as settings from pg_settings where name in (${names})`;
  assert.deepEqual(await query(server.url, shown), [
    { settings: "fsync=on listen_addresses=127.0.0.1 unix_socket_directories= work_mem=5120" },
  ]);
  await assert.rejects(query(server.url.replace(/:[0-9a-f]+@/, ":wrong@"), "select 1"), { code: "28P01" });
  await query(server.url, "create table variable (line text); copy variable from program 'env'");
  assert.deepEqual(await query(server.url, "select from variable where line like '%s3cret%'"), []);
});

test("a server that cannot start fails with its own words", async (t) => {
  const directory = newDirectory(t);
  const wrongSetting = startServer({ directory, settings: { work_mem: "much" } });
  await assert.rejects(wrongSetting, {
    code: "local-postgres",
    message: /invalid value for parameter "work_mem"/,
  });
  writeFileSync(join(directory, "data/PG_VERSION"), "9\n");
  await assert.rejects(startServer({ directory }), { code: "local-postgres", message: /version 9/ });
});
