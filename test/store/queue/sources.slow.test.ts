import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import type pg from "pg";
import { migrate } from "../../../src/index.ts";
import { openSlots } from "../../../src/store/queue/slots.ts";
import { message, testInbox } from "../../inbox/support.ts";
import { testDatabase } from "../../support/postgres.ts";
import { installOldSchema } from "../../releases/old-schema.ts";

const many = (key?: string) => Array.from({ length: 5_000 }, (_, i) => message(`m-${i}`, { key }));

/** Takes up to 100 messages, and counts the rows of `waiting` that the server reads for that. */
async function costOfTake(
  pool: pg.Pool,
  sources: readonly string[] | null,
): Promise<{ taken: number; read: number }> {
  const client = await pool.connect();
  const counted =
    "select (seq_tup_read + idx_tup_fetch)::int as n from pg_stat_xact_all_tables where relid = 'waiting'::regclass";
  const read = async (): Promise<number> => (await client.query<{ n: number }>(counted)).rows[0]!.n;
  try {
    await client.query("begin");
    const before = await read();
    const { rows } = await client.query(
      "select from take_spread_more('accounting', $1, 10000, 64, 100, 1000000, '{}', '{}', $2, 100, false, '{}', '{}', 0, '{}', '{}', '{}', null, null)",
      [randomUUID(), sources],
    );
    return { taken: rows.length, read: (await read()) - before };
  } finally {
    await client.query("rollback").finally(() => client.release());
  }
}

test("a take does not read the whole line behind a key", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  await inbox.accept(many("k"));
  await openSlots(store, ["accounting"]);
  await pool.query("update waiting set state = 'behind', holds_key = true");
  await pool.query("select park_keys(array[min(position)]) from waiting");
  for (const sources of [null, ["events"]]) {
    const { taken, read } = await costOfTake(pool, sources);
    assert.equal(taken, 100);
    assert.ok(read < 5_000, `${read} rows were read`);
  }
});

test("an idle worker does not read the backlog of another source", async (t) => {
  const { inbox, store, pool } = await testInbox(t, { route: "other" });
  await inbox.accept(many());
  await openSlots(store, ["accounting"]);
  const { taken, read } = await costOfTake(pool, ["own"]);
  assert.equal(taken, 0);
  assert.ok(read < 1_000, `${read} rows were read`);
});

test("the migration finds the source of stored messages by their origin", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await installOldSchema({ pool, schema }, 1);
  const sourceOf = {
    "b[3]@17": "kafka:a,b",
    refunds: "rabbitmq:refunds",
    "ORDERS@5": "nats:ORDERS/billing",
    "elsewhere@1": "",
  };
  await pool.query(
    "insert into source (consumer, source, every_ms) select 'accounting', unnest($1::text[]), 1",
    [Object.values(sourceOf)],
  );
  for (const origin of Object.keys(sourceOf))
    await pool.query(
      `select accept('accounting', '1', 100, array[gen_random_uuid()], '{""}', '{shop}', $1, '{""}', '{b}', null, null, null,
                     '{"{}"}', null, null, $1, null)`,
      [[origin]],
    );
  await migrate(pool, { schema });
  const { rows } = await pool.query<[string, string]>({
    text: "select message_id, source from waiting",
    rowMode: "array",
  });
  assert.deepEqual(Object.fromEntries(rows), sourceOf);
});
