// Shared transactions fit their keys into the lock table that the server has.
import assert from "node:assert/strict";
import { test } from "node:test";
import { PrismaPg } from "@prisma/adapter-pg";
import { postgres, sql } from "../../../src/index.ts";
import { batch } from "../../support/route.ts";
import { prisma8Client } from "../../orm/prisma-8-client.ts";
import { prismaClient } from "../../orm/prisma-client.ts";
import { postgresJsClient } from "../../store/drivers/subject.ts";
import { ownServer } from "../../support/server.ts";
import { message, testInbox } from "../support.ts";

const keyed = (length: number) => Array.from({ length }, (_, i) => message(`m${i}`, { key: `k${i}` }));
const options = { lanes: 1, maxTransactionMs: 60_000, limits: { slowStart: false } };

for (const [setting, mostKeys] of [
  [12, 180],
  [200, 700],
] as const)
  test(`with max_locks_per_transaction = ${setting}, a transaction has up to ${mostKeys} keys`, async (t) => {
    const { url } = await ownServer(t, { max_locks_per_transaction: setting });
    const { pool, schema, inboxWith } = await testInbox(t, { ...options, maxBatch: 700 }, { url });
    const client = postgresJsClient(t, url, { max: 10 });
    const inboxes = {
      pg: inboxWith({ consumer: "pg", store: postgres(pool, { schema }) }),
      "postgres.js": inboxWith({ consumer: "postgres-js", store: postgres(client, { schema }) }),
      Prisma: inboxWith({ consumer: "prisma", orm: await prismaClient(new PrismaPg(pool)) }),
      "Prisma 8": inboxWith({ consumer: "prisma-8", orm: await prisma8Client(schema, { pg: pool }) }),
    };
    for (const [name, inbox] of Object.entries(inboxes)) {
      // It only opens a connection. The time of a real message would limit the size of the next transaction.
      await inbox.dryRun(message("first"), () => sql`select 1`);
      const sizes: number[] = [];
      const handler = batch((messages) => (sizes.push(messages.length), sql`select 1`));
      const outcomes = await inbox.processBatch(keyed(700), handler);
      assert.deepEqual(new Set(outcomes.map(({ outcome }) => outcome)), new Set(["applied"]), name);
      assert.equal(Math.max(...sizes), mostKeys, name);
    }
  });

test("storing takes no lock of a key, so its transactions have maxBatch messages", async (t) => {
  const { inbox, pool } = await testInbox(t, options);
  await inbox.accept(keyed(500));
  const { rows } = await pool.query("select count(*)::int from message group by xmin::text");
  assert.deepEqual(rows, [{ count: 500 }]);
});
