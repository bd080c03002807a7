import assert from "node:assert/strict";
import { test } from "node:test";
import { randomUUID } from "node:crypto";
import { onTestEnd } from "../../../support/cleanup.ts";
import { testUrl } from "../../../support/postgres.ts";
import { planOf } from "../history.ts";
import * as product from "../product.ts";
import { consumer, producer } from "../protocol.ts";
import type { Setup } from "../setup.ts";
import { Database } from "../world/database.ts";
import { handlerOf } from "./application.ts";

test("the handler that returns statements shares transactions, so that histories reach that path", async (t) => {
  const plain = {
    form: "statements",
    byType: false,
    callbacks: false,
    stamps: false,
    outbox: "context",
  } as const;
  const setup: Setup = { ...planOf(1, "src").setup, ...plain, tenants: [], encrypted: false };
  const name = `sim${randomUUID().slice(0, 8)}`;
  const database = new Database(await testUrl(), name, setup);
  onTestEnd(t, () => database.close());
  await database.create(product);
  const outbox = () => assert.fail("The handler has its own outbox.");
  const handler = handlerOf(
    { product, setup, name, by: consumer, process: 1, outbox, meet: () => undefined },
    "orders",
  );
  const payload = JSON.stringify({ key: "k", version: 1, amount: 1, tenant: "", effects: [] });
  const messages = Array.from({ length: 50 }, (_, n) => ({ producer, id: `m${n}`, key: "k", payload }));
  const routes = { orders: { handler, transactions: "auto" } } as const;
  const declared = product.core.defineConsumer({ name: consumer, pool: database.pool, schema: name, routes });
  await declared.route("orders").processBatch(messages);
  const { rows } = await database.pool.query<{ size: number }>(
    `select count(*)::int as size from ${name}.booking group by xmin::text`,
  );
  assert.equal(
    rows.reduce((sum, { size }) => sum + size, 0),
    50,
  );
  assert.ok(rows.some(({ size }) => size > 1));
});
