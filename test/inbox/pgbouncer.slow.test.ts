import assert from "node:assert/strict";
import { test } from "node:test";
import postgresJs from "postgres";
import postgresJs4 from "postgres-4";
import { defineConsumer, type MessageHandler } from "../../src/index.ts";
import { message as order, quietly, shop } from "../consumer/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { pgbouncerPath, startPgbouncer } from "../support/pgbouncer.ts";
import { testPool } from "../support/postgres.ts";
import { requireOrSkip } from "../support/require-or-skip.ts";
import { declaredInbox } from "./declared-inbox.ts";
import { message } from "./support.ts";

const reason = "pgbouncer is not installed (Debian: apt-get install pgbouncer)";

test("applies a batch once through a pooler that gives every transaction another connection (DRV-07)", async (t) => {
  if (!requireOrSkip(t, pgbouncerPath() !== undefined, reason)) return;
  const { url, schema, effects, inboxWith } = await declaredInbox(t);
  const pooled = await startPgbouncer(t, url);
  const unprepared = postgresJs(pooled, { max: 4, prepare: false, onnotice: () => undefined });
  // Without a time it may wait for ever here (postgres 3.4.9): docs/advanced/drivers.md.
  onTestEnd(t, () => unprepared.end({ timeout: 1 }));
  const pools = [
    await testPool(t, { url: pooled }),
    await testPool(t, { url: pooled, pipeline: false }),
    unprepared,
  ];
  // A pooler keeps no search_path, so the handler names its schema.
  const handler: MessageHandler = ({ id }, { tx }) =>
    tx.query(`insert into ${schema}.applied (message_id) values ($1)`, [id]).then(() => undefined);
  const messages = Array.from({ length: 200 }, (_, i) => message(`m${i}`, { key: `k${i % 11}` }));
  const results = await Promise.all(
    pools.map((pool) => inboxWith({ consumer: "pooled", lanes: 3 }, pool).processBatch(messages, handler)),
  );
  for (const processed of results) {
    for (const { outcome } of processed)
      assert.ok(["applied", "duplicate", "busy"].includes(outcome), outcome);
  }
  assert.equal(Object.keys(await effects()).length, 200);
  assert.deepEqual(new Set(Object.values(await effects())), new Set([1]));
});

for (const [version, connect] of Object.entries({
  3: postgresJs,
  4: postgresJs4 as unknown as typeof postgresJs,
}))
  test(`postgres.js ${version} with its defaults prepares nothing behind a pooler`, async (t) => {
    if (!requireOrSkip(t, pgbouncerPath() !== undefined, reason)) return;
    const { url, options, closing, booked, logged } = await shop(t);
    const pooled = await startPgbouncer(t, url);
    const consumer = closing(
      defineConsumer({
        ...options,
        pool: () => connect(pooled, { max: 4 }),
        orm: (pool) => pool,
        routes: {
          orders: {
            async handler({ id }, { db, tx }) {
              await db`insert into public.booking (entry) values (${id})`;
              await tx.query({ name: "named", text: "select $1::text", values: [id] });
              // The driver itself prepares two statements, each for one use.
              const kept =
                await db`select statement from pg_prepared_statements where statement !~ 'pg_type|^listen '`;
              assert.deepEqual([...kept], []);
            },
          },
        },
      }),
    );
    await consumer.start(quietly);
    const orders = consumer.route("orders");
    const ids = Array.from({ length: 20 }, (_, i) => `m${i}`);
    await Promise.all(
      ids.map((id, i) => (i % 2 === 0 ? orders.process(order(id)) : orders.accept(order(id)))),
    );
    assert.deepEqual((await booked(20)).toSorted(), ids.toSorted());
    assert.doesNotMatch(logged.join("\n"), /prepared|fail/);
  });
