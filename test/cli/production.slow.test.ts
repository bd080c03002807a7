import assert from "node:assert/strict";
import { chmodSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { test, type TestContext } from "node:test";
import { bundle } from "../../scripts/bundle.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { packageSources } from "../support/package-sources.ts";
import { testDatabase } from "../support/postgres.ts";
import { freePorts } from "../support/services/ports.ts";
import { until } from "../support/wait.ts";
import { consumerModule } from "./consumer-module.ts";
import { linesOf, payments } from "./run-case.ts";
import { finished, runInbox, saidBy, spawnInbox, type RunOptions } from "./run-inbox.ts";

const code = `
import pg from "pg";
import { defineConsumer, formats } from "transactional-inbox";
export default defineConsumer({
  name: "shop",
  schema: process.env.SCHEMA,
  pool: (url) => new pg.Pool({ connectionString: url }),
  routes: {
    orders: { webhook: { keepFailed: true, verify: false }, format: formats.json({ producer: "shop", idPath: "/id" }), handler() {} },
  },
});`;
const directory = resolve(import.meta.dirname, "../..");
const module = await bundle({ name: "production", directory, code }, packageSources);

function emptyProject(t: TestContext): string {
  const cwd = mkdtempSync(join(tmpdir(), "inbox-production-"));
  // Root runs PostgreSQL as another user, who must be able to get here.
  chmodSync(cwd, 0o755);
  onTestEnd(t, () => rmSync(cwd, { recursive: true, force: true }));
  return cwd;
}

async function startService(t: TestContext, { cwd, env }: RunOptions, ...flags: readonly string[]) {
  const child = spawnInbox(["run", module, ...flags], { ...(cwd && { cwd }), env: { ...env, PORT: "0" } });
  onTestEnd(t, () => void child.kill("SIGKILL"));
  const ended = finished(child);
  const url = `http://127.0.0.1:${await saidBy(child, /running on port (\d+)/)}`;
  const post = async (id: string): Promise<number> =>
    (await fetch(`${url}/webhooks/orders`, { method: "POST", body: JSON.stringify({ id }) })).status;
  return { child, ended, url, post };
}

async function liveCommands(t: TestContext) {
  const { port } = await freePorts(["port"]);
  const broker = `127.0.0.1:${port}`;
  const env = { PUBSUB_EMULATOR_HOST: broker, KAFKA_BROKERS: broker, METADATA_SERVER_DETECTION: "none" };
  const commands = [
    ["run", module],
    [
      "run",
      consumerModule(emptyProject(t), "credit"),
      "--source",
      "pubsub:projects/shop/subscriptions/orders",
    ],
    ["replay", "run", "--module", module, "--rebuild-as", "view", "--kafka", "orders", "--dry-run"],
  ];
  return { env, commands };
}

async function refuses(args: readonly string[], options: RunOptions, message: RegExp): Promise<void> {
  const { code, stderr } = await runInbox(args, options);
  assert.equal(code, 2, stderr);
  assert.match(stderr, message);
}

const asksForLocal = /No database is named\. Set DATABASE_URL.*add --local/;

test("without --local, no command that acknowledges messages or keeps running creates a database", async (t) => {
  const cwd = emptyProject(t);
  const { env, commands } = await liveCommands(t);
  for (const args of commands) await refuses(args, { cwd, env }, asksForLocal);
  for (const args of [["relay", "--module", module], ["console"]])
    await refuses(args, { cwd }, /No database is named/);
  assert.deepEqual(readdirSync(cwd), []);
});

test("a service creates the development database with --local, and needs the flag each time", async (t) => {
  const cwd = emptyProject(t);
  const { child, ended, post } = await startService(t, { cwd }, "--local");
  const status = await post("first");
  child.kill("SIGINT");
  assert.deepEqual([status, (await ended).code], [204, 0]);
  assert.match((await runInbox(["explain", "first"], { cwd })).stdout, /applied/);
  const { env, commands } = await liveCommands(t);
  for (const args of commands) await refuses(args, { cwd, env }, asksForLocal);
});

test("--local is refused if the environment names a database", async (t) => {
  const { url } = await testDatabase(t);
  const options = { cwd: emptyProject(t), env: { DATABASE_URL: url } };
  await refuses(["run", module, "--local"], options, /but DATABASE_URL names another/);
});

test("reading a file creates the development database without a flag", async (t) => {
  const cwd = emptyProject(t);
  writeFileSync(join(cwd, "orders.ndjson"), linesOf(payments(3)));
  const args = ["run", consumerModule(cwd, "credit"), "--source", "orders.ndjson"];
  const { code, stderr } = await runInbox(args, { cwd });
  assert.equal(code, 0, stderr);
  assert.match(stderr, /3 applied/);
});

test("with --drain, a service that stops goes on taking webhooks", async (t) => {
  const database = await testDatabase(t);
  const env = { DATABASE_URL: database.url, SCHEMA: database.schema };
  const { child, url, post } = await startService(t, { env }, "--drain", "1h");
  // Without the flag, SIGINT closes the port at once.
  child.kill("SIGINT");
  await until(async () => (await fetch(`${url}/health`)).status === 503);
  assert.equal(await post("late"), 204);
});

test("a wrong --drain is refused before a database is opened", async (t) => {
  const cwd = emptyProject(t);
  for (const [flags, message] of [
    [["10000"], /must be a duration/],
    [["2h"], /at most 1h/],
    [["10s", "--source", "-"], /cannot be used with option '--source/],
  ] as const) {
    const { code, stderr } = await runInbox(["run", module, "--drain", ...flags], { cwd });
    assert.equal(code, 2);
    assert.match(stderr, message);
  }
  assert.deepEqual(readdirSync(cwd), []);
});
