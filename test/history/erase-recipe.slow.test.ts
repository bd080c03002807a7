import assert from "node:assert/strict";
import { createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import test from "node:test";
import { compileErrors } from "../support/compile-examples.ts";
import { exampleDatabase, runExample } from "../support/run-example.ts";

const read = (name: string): string =>
  readFileSync(new URL(`../../examples/erasure/${name}`, import.meta.url), "utf8");
const [module, program] = [read("shop.ts"), read("erase-requests.ts")];
const shop = module.replace("export default", "const shop =");
const hourly = shop + program.replace(/^import (pg|shop) .*/gm, "");

test("examples/erasure erases a customer and the request, in a later process", async (t) => {
  assert.deepEqual(compileErrors([hourly]), []);
  const database = await exampleDatabase(t);
  await database.pool.query("create table erasure (contact text primary key)");
  const requests = [
    ["orders/create", { id: 1, email: "jane@example.com" }],
    ["orders/create", { id: 2, email: "bob@example.com" }],
    ["customers/redact", { customer: { email: "jane@example.com", phone: null } }],
  ].map(([topic, json], id) => {
    const body = JSON.stringify(json);
    const headers = {
      "x-shopify-webhook-id": String(id),
      "x-shopify-topic": topic,
      "x-shopify-shop-domain": "one.myshopify.com",
      "x-shopify-hmac-sha256": createHmac("sha256", "secret").update(body).digest("base64"),
    };
    return { method: "POST", body, headers };
  });
  const receiving = `${shop}
    for (const one of ${JSON.stringify(requests)}) await shop.route("shopify").fetch(new Request("http://localhost/", one));
    await shop.close();`;
  const kept = `select (select count(*)::int from erasure) as requests,
                       array(select message_id from ${database.schema}.inbox_history where headers is not null order by 1) as ids`;
  await runExample(t, database, "receiving", receiving, { SHOPIFY_SECRET: "secret" });
  assert.deepEqual((await database.pool.query(kept)).rows, [{ requests: 1, ids: ["0", "1", "2"] }]);
  await runExample(t, database, "hourly", hourly, { SHOPIFY_SECRET: "secret" });
  assert.deepEqual((await database.pool.query(kept)).rows, [{ requests: 0, ids: ["1"] }]);
});

test("examples/erasure erases a message that shared a transaction, and only that customer's receipt", async (t) => {
  const database = await exampleDatabase(t);
  await database.pool.query(`create table erasure (contact text primary key);
    create table receipt (id text primary key, contact text not null);
    insert into erasure values ('c5@example.com'), ('c6@example.com')`);
  const receiving = `import pg from "pg";
    import { defineConsumer, sent, sql, type MessageHandler } from "transactional-inbox";
    const handler: MessageHandler = (message, { outbox }) => {
      if (message.id === "6") return undefined;
      outbox.send({ destination: "email", id: "r" + message.id, json: {} });
      return sql\`insert into receipt values (\${"r" + message.id}, \${(message.json() as { to: string }).to})\`;
    };
    const shop = defineConsumer({
      name: "shop",
      pool: (url) => new pg.Pool({ connectionString: url }),
      maxTransactionMs: 60_000,
      routes: { shopify: { history: "30d", lanes: 1, transactions: "shared", handler } },
      destinations: { email: { history: "30d", deliver: () => sent() } },
    });
    const orders = [..."12345678"].map((id) => ({ producer: "web", id, json: { to: "c" + id + "@example.com" } }));
    await shop.route("shopify").processBatch(orders);
    await shop.runDue({ timeLimitMs: 120_000 });
    await shop.close();`;
  await runExample(t, database, "receiving", receiving, {});
  const sharing = `select from ${database.schema}.ledger where message_id in ('5', '6', '7') group by processed_at`;
  assert.equal((await database.pool.query(sharing)).rowCount, 1);
  await runExample(t, database, "hourly", hourly, { SHOPIFY_SECRET: "secret" });
  const erased = `select (select count(*)::int from erasure) as requests,
                         array(select message_id from ${database.schema}.inbox_history where headers is null order by 1) as ids`;
  assert.deepEqual((await database.pool.query(erased)).rows, [{ requests: 0, ids: ["5", "6", "r5"] }]);
});
