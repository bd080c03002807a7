import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { sql } from "drizzle-orm";
import { drizzle, type NodePgDatabase } from "drizzle-orm/node-postgres";
import pg from "pg";
import postgresJs from "postgres";
import { DataSource, type EntityManager } from "typeorm";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { certification } from "../../src/testing.ts";
import { common } from "./support.ts";

type Context = Parameters<MessageHandler>[1];
type Query = (context: Context, text: string) => Promise<readonly Record<string, unknown>[]>;
type Setup = { url: string; onClose: (close: () => unknown) => void };

const pool = (url: string) => new pg.Pool({ connectionString: url });
const onTx: Query = async ({ tx }, text) => (await tx.query(text)).rows;

/** Each of these commits a transaction when the certification opens it, before any message. */
const clients: Record<string, { options: object; query: Query }> = {
  "postgres.js": { options: { pool: (url: string) => postgresJs(url) }, query: onTx },
  Drizzle: {
    options: { orm: (own: pg.Pool) => drizzle(own) },
    query: async ({ db }, text) => (await (db as NodePgDatabase).execute(sql.raw(text))).rows,
  },
  TypeORM: {
    options: {
      async orm(_: unknown, { url, onClose }: Setup) {
        const source = await new DataSource({ type: "postgres", url }).initialize();
        onClose(() => source.destroy());
        return source;
      },
    },
    query: ({ db }, text) => (db as EntityManager).query(text),
  },
};

/** Reads the balance with this lock, and writes it back. One of the two messages is late. */
const adding =
  (query: Query, lock: string): MessageHandler =>
  async (message, context) => {
    const { amount } = message.json() as { amount: number };
    if (amount === 7) await sleep(600);
    const [row] = await query(context, `select balance from account where id = 'a' ${lock}`);
    await query(context, `update account set balance = ${Number(row!["balance"]) + amount} where id = 'a'`);
  };

async function casesOf(options: object, handler: MessageHandler) {
  const consumer = defineConsumer({ name: "wallet", pool, routes: { add: { handler } }, ...options });
  const cases = certification({ ...(await common()), consumer, route: "add" });
  return (words: string) => cases.find(({ name }) => name.includes(words))!.run();
}

for (const [name, { options, query }] of Object.entries(clients)) {
  test(`a safe route passes the crashes and the overlap with ${name}`, async () => {
    const run = await casesOf(options, adding(query, "for update"));
    for (const words of ["before the commit", "between the commit", "different messages"])
      await assert.doesNotReject(run(words), words);
  });

  test(`a lost update is found with ${name}, although one handler is late`, async () => {
    const run = await casesOf(options, adding(query, ""));
    await assert.rejects(run("different messages"), /expected: id a, balance 112/);
  });
}

test("the crash comes at the handler's commit, although postgres.js commits other transactions first", async () => {
  const { options } = clients["postgres.js"]!;
  const ran = new Map<string, number>();
  const run = await casesOf(options, async (_, { tx }) => {
    const { rows } = await tx.query<{ name: string }>("select current_database()::text as name");
    ran.set(rows[0]!.name, (ran.get(rows[0]!.name) ?? 0) + 1);
    await tx.query("update account set balance = balance + 1");
  });
  await run("before the commit");
  // Two runs without a crash come first. Then each of the two messages needs a second try.
  assert.deepEqual([...ran.values()], [2, 2, 4]);
});

test("the time that the certification holds a handler back does not count against its timeout", async () => {
  const run = await casesOf({ handlerTimeoutMs: 4_000 }, async (message, { tx }) => {
    const { amount } = message.json() as { amount: number };
    await tx.query("update account set balance = balance + $1 where id = 'a'", [amount]);
    // Quick by itself. With the latency of the case, the second handler ends after more than 4 seconds.
    for (let round = 0; round < 55; round++) await tx.query("select");
  });
  await assert.doesNotReject(run("different messages"));
});
