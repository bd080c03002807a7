import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import test from "node:test";
import { moduleHead } from "../cli/consumer-module.ts";
import { runInbox } from "../cli/run-inbox.ts";
import { testUrl } from "../support/postgres.ts";

const directory = mkdtempSync(join(tmpdir(), "inbox-certify-"));
test.after(() => rmSync(directory, { recursive: true, force: true }));

const prepare = `
export const prepare = (db) => db.query("create table account (id text primary key, balance int); insert into account values ('a', 100)");`;
const declaration = `
export default defineConsumer({ name: "wallet", pool, routes: { payments: { handler } } });`;
const credit = `
const handler = async (message, { tx }) => {
  const { amount } = message.json();
  await tx.query("update account set balance = balance + $1", [amount]);
};`;
const samples = [5, 7].map((amount) => `{"amount":${amount}}\n`).join("");

async function certify(name: string, handler: string, messages = samples) {
  const file = join(directory, `${name}.mjs`);
  const list = join(directory, `${name}.ndjson`);
  writeFileSync(file, moduleHead + handler + prepare + declaration);
  writeFileSync(list, messages);
  const env = { DATABASE_URL: await testUrl() };
  return await runInbox(["certify", file, "--messages", list], { env });
}

test("inbox certify kills the process, and finds a handler that keeps payments in memory", async () => {
  const { code, stdout } = await certify(
    "buffers",
    `let sum = 0, count = 0;
    const handler = async (message, { tx }) => {
      sum += message.json().amount;
      if (++count % 2 > 0) return;
      await tx.query("update account set balance = balance + $1", [sum]);
      sum = 0;
    };`,
  );
  assert.equal(code, 3);
  assert.match(stdout, /✗ a crash before the commit[\s\S]*keep nothing in memory/);
});

test("inbox certify says that a handler ended its process", async () => {
  const { code, stderr } = await certify("exits", "const handler = () => process.exit(0);");
  assert.match(stderr, /ended its process \(exit code 0\)/);
  assert.equal(code, 1);
});

test("inbox certify names the lines that are not messages", async () => {
  const { code, stderr } = await certify("lines", credit, '{"amount":1}\n\n{"amount":\nx\n');
  assert.match(stderr, /line 3 is not a message[^\n]*\n[^\n]*line 4/);
  assert.equal(code, 2);
});

test("inbox certify accepts a joined client that reads DATABASE_URL", async () => {
  const file = join(directory, "joined.mjs");
  const list = join(directory, "joined.ndjson");
  const source = `
import knex from "${import.meta.resolve("knex")}";
const { joined } = globalThis.inboxLibrary;
const db = joined(knex({ client: "pg", connection: process.env.DATABASE_URL }));
const handler = async (message) => void (await db("account").increment("balance", message.json().amount));
export default defineConsumer({ name: "wallet", pool, orm: () => db, routes: { payments: { handler } } });`;
  writeFileSync(file, moduleHead + source + prepare);
  writeFileSync(list, samples);
  const env = { DATABASE_URL: await testUrl() };
  const { code, stdout, stderr } = await runInbox(["certify", file, "--messages", list], { env });
  assert.equal(code, 0, stdout + stderr);
});
