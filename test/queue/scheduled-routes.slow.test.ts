import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { defineConsumer } from "../../src/index.ts";
import { testOutbox } from "../outbox/support.ts";
import { keepLog } from "../support/log.ts";

test("a scheduled call applies all old messages of a key that two routes share", async (t) => {
  const { pool, schema, commit } = await testOutbox(t);
  let applied = 0;
  const route = { handler: () => sleep(5).then(() => void applied++) };
  const consumer = defineConsumer({
    name: "shop",
    pool,
    schema,
    logger: keepLog().logger,
    routes: { orders: route, refunds: route },
  });
  for (let round = 1; round <= 12; round++) {
    await commit(async (tx) => {
      for (let n = 0; n < 60; n++) {
        const message = { producer: "shop", id: `${round}-${n}`, key: `k${round}`, json: {} };
        await consumer.route(n < 59 ? "orders" : "refunds").acceptInTransaction(tx, message);
      }
    });
    await pool.query("update waiting set stored_at = now() - interval '1 minute'");
    await consumer.runDue({ timeLimitMs: 120_000 });
    assert.equal(applied, 60 * round);
  }
});
