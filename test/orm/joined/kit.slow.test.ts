import assert from "node:assert/strict";
import test from "node:test";
import { defineConsumer, joined } from "../../../src/index.ts";
import { createTestKit } from "../../../src/testing.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testUrl } from "../../support/postgres.ts";
import { clients } from "./clients.ts";

for (const name of ["Drizzle on pg", "postgres.js", "Kysely", "Knex", "Prisma 7"])
  test(`the test kit takes a joined ${name} that was made with its URL`, async (t) => {
    const kit = await createTestKit({
      url: await testUrl(),
      prepare: (db) => db.query("create table orders (id text)"),
    });
    const { pool, orm, write, has, close } = await clients[name]!({
      url: kit.url,
      schema: "public",
      join: joined,
    });
    onTestEnd(t, async () => void (await kit.close().then(close)));
    const shop = await kit.use(
      defineConsumer({
        name: "shop",
        pool,
        orm: () => orm,
        routes: { orders: { handler: ({ id }) => write(id) } },
      }),
    );
    await kit.deliver(shop.route("orders"), { id: "a", json: {} });
    assert.equal(await has("a"), true);
  });
