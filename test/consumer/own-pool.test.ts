import assert from "node:assert/strict";
import { test } from "node:test";
import { sql as drizzleSql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/postgres-js";
import pg from "pg";
import postgresJs from "postgres";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { books, message, shop } from "./support.ts";

const write = "insert into public.booking (entry) values ('outside')";
const warningsIn = (logged: readonly string[]) => logged.filter((line) => line.includes("writes through"));

/** Runs each handler twice, and returns the warnings that it caused. */
async function warningsOf(
  { options, closing, logged }: Awaited<ReturnType<typeof shop>>,
  pool: { end(): unknown } | (() => { end(): unknown }),
  handlers: (inner: MessageHandler) => Readonly<Record<string, MessageHandler>>,
): Promise<Record<string, number>> {
  const all = handlers(({ id }) => consumer.route("inner").process(message(`inner ${id}`)));
  const handler: MessageHandler = async (given, context) => void (await all[given.type!]!(given, context));
  const routes = { outer: { handler }, inner: { handler: books("inner") } };
  const consumer = closing(defineConsumer({ ...options, pool, routes }));
  const counts: Record<string, number> = {};
  for (const type of Object.keys(all)) {
    const before = warningsIn(logged).length;
    for (const n of [1, 2]) {
      const { outcome, error } = await consumer.route("outer").process({ ...message(`${type} ${n}`), type });
      assert.deepEqual([outcome, error], ["applied", undefined], type);
    }
    counts[type] = warningsIn(logged).length - before;
  }
  for (const warning of warningsIn(logged)) assert.match(warning, /own-pool\.test\.ts:\d+:\d+/);
  return counts;
}

for (const kind of ["fixed", "made"] as const)
  test(`a handler that writes through the consumer's ${kind} pool of pg gets one warning for each line`, async (t) => {
    const own = await shop(t);
    const pool = kind === "fixed" ? own.pool : new pg.Pool({ connectionString: own.url });
    const other = new pg.Pool({ connectionString: own.url });
    const counts = await warningsOf(own, kind === "fixed" ? pool : () => pool, (inner) => ({
      query: () => pool.query(write),
      client: () => inTransaction(pool, (client) => client.query({ text: write })),
      read: () => pool.query("select from public.booking for update"),
      tx: (_, { tx }) => tx.query(write),
      afterCommit: (_, { afterCommit }) => afterCommit(() => pool.query(write)),
      other: () => other.query(write),
      inner,
    })).finally(() => other.end());
    assert.deepEqual(counts, { query: 1, client: 1, read: 0, tx: 0, afterCommit: 0, other: 0, inner: 0 });

    const routes = { joined: { handler: books("joined") } };
    const joined = own.closing(defineConsumer({ ...own.options, pool, routes })).route("joined");
    await inTransaction(pool, async (client) => {
      assert.equal(Object.hasOwn(client, "query"), false, "A client is wrapped only until its release.");
      await joined.processInTransaction(client, message("joined"), () => client.query(write));
    });
    await pool.query(write);
    assert.equal(warningsIn(own.logged).length, 2);
  });

test("a handler that writes through the consumer's client of postgres.js gets one warning for each line", async (t) => {
  const own = await shop(t);
  const [client, other] = [postgresJs(own.url), postgresJs(own.url)];
  onTestEnd(t, async () => void (await Promise.all([client.end(), other.end()])));
  const counts = await warningsOf(own, client, (inner) => ({
    template: ({ id }) => client`insert into public.booking (entry) values (${id})`,
    unsafe: () => client.unsafe(write),
    begin: () => client.begin((tx) => tx`update public.booking set entry = entry where false`),
    read: () => client.begin((tx) => tx`select from public.booking`),
    tx: (_, { tx }) => tx.query(write),
    other: () => other`insert into public.booking (entry) values ('other')`,
    inner,
  }));
  assert.deepEqual(counts, { template: 1, unsafe: 1, begin: 1, read: 0, tx: 0, other: 0, inner: 0 });
});

test("a handler that writes through db on postgres.js gets no warning, and a dry run shows its values", async (t) => {
  const { options, closing, logged, url, bookings } = await shop(t);
  const base = { ...options, pool: () => postgresJs(url) };
  const withDrizzle = defineConsumer({
    ...base,
    orm: (pool) => drizzle(pool),
    routes: {
      a: {
        handler: ({ id }, { db }) =>
          db.execute(drizzleSql`insert into public.booking (entry) values (${id})`),
      },
    },
  });
  const alone = defineConsumer({
    ...base,
    orm: (pool) => pool,
    routes: {
      a: {
        async handler({ id }, { db }) {
          await db.unsafe("insert into public.booking (entry) values ($1)", [id]);
          await db`update public.booking set ${db("entry")} = entry ${db`where entry = ${id}`}`;
        },
      },
    },
  });
  for (const [at, consumer] of [withDrizzle, alone].entries()) {
    const route = closing(consumer).route("a");
    assert.equal((await route.process(message(`m${at}`))).outcome, "applied");
    const { statements } = await route.dryRun(message("dry"), { values: true });
    assert.deepEqual(
      statements.map(({ values }) => values),
      Array(at + 1).fill(['"dry"']),
    );
  }
  assert.deepEqual(await bookings(), ["m0", "m1"]);
  assert.deepEqual(warningsIn(logged), []);
});
