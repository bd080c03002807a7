import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { drizzle } from "drizzle-orm/node-postgres";
import pg from "pg";
import { defineConsumer, detached, joined, sql, type MessageHandler } from "../../../src/index.ts";
import { certification, createTestKit } from "../../../src/testing.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testUrl } from "../../support/postgres.ts";
import { clients, type Application } from "./clients.ts";

const prepare = (db: pg.Pool) => db.query("create table orders (id text)");

/** Returns a function that runs the case whose name has these words. */
async function casesOf(
  { pool, orm }: Application,
  handler: MessageHandler,
  seed: (db: pg.Pool) => Promise<unknown> = prepare,
) {
  const own = pool instanceof pg.Pool ? (url: string) => new pg.Pool({ connectionString: url }) : pool;
  const cases = certification({
    consumer: defineConsumer({ name: "shop", pool: own, orm: () => orm, routes: { orders: { handler } } }),
    route: "orders",
    prepare: seed,
    messages: ["a", "b"].map((id) => ({ id, payload: {} })),
    url: await testUrl(),
  });
  return (words: string) => cases.find(({ name }) => name.includes(words))!.run();
}

async function onKit(t: TestContext, name: string) {
  const kit = await createTestKit({ url: await testUrl(), prepare });
  const application = await clients[name]!({ url: kit.url, schema: "public", join: joined });
  onTestEnd(t, () => application.close().then(kit.close));
  return { kit, application };
}

for (const name of [
  "Prisma 6",
  "Prisma 7",
  "Drizzle on pg",
  "Drizzle on postgres.js",
  "Kysely",
  "Knex",
  "postgres.js",
])
  test(`a handler with a joined ${name} passes the crashes and the overlap`, async (t) => {
    const { kit, application } = await onKit(t, name);
    let calls = 0;
    const run = await casesOf(application, async ({ id }) => void (calls++, await application.write(id)));
    await run("before the commit");
    // Two runs without a crash come first. Then each of the two messages needs a second try.
    assert.equal(calls, 8);
    await run("different messages");
    // The client is back at the kit's database, which no case has changed.
    await application.write("page");
    assert.deepEqual((await kit.pool.query("select id from orders")).rows, [{ id: "page" }]);
  });

for (const [name, words, problem] of [
  ["Prisma 7", "before the commit", /found: +id audit/],
  ["Kysely", "outside", /The handler uses a connection to/],
] as const)
  test(`a write of a joined ${name} outside the transaction is found`, async (t) => {
    const { application } = await onKit(t, name);
    const run = await casesOf(application, async ({ id }) => {
      await detached(async () => application.write(`audit ${id}`));
      await application.write(id);
    });
    await assert.rejects(run(words), problem);
  });

for (const name of ["Prisma 7", "Knex", "postgres.js"])
  test(`a joined ${name} on the application's own database is refused before prepare or its handler runs`, async (t) => {
    const application = await clients[name]!({ url: await testUrl(), schema: "public", join: joined });
    onTestEnd(t, async () => void (await application.close()));
    let calls = 0;
    const run = await casesOf(
      application,
      () => void calls++,
      async () => void calls++,
    );
    await assert.rejects(run("before the commit"), /could change your own\. Give its client kit\.url/);
    assert.equal(calls, 0);
  });

test("a function orm may create tables that prepare creates too, or need them", async () => {
  for (const text of ["create table if not exists orders (id text)", "select from orders"]) {
    const orm = (pool: pg.Pool) => pool.query(text).then(() => drizzle(pool));
    const pool = (url: string) => new pg.Pool({ connectionString: url });
    const handler: MessageHandler = ({ id }) => sql`insert into orders values (${id})`;
    const [first] = certification({
      consumer: defineConsumer({ name: "shop", pool, orm, routes: { orders: { handler } } }),
      route: "orders",
      prepare,
      messages: ["a", "b"].map((id) => ({ id, payload: {} })),
      url: await testUrl(),
    });
    await assert.doesNotReject(first!.run());
  }
});
