import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { message, testInbox } from "../../inbox/support.ts";

test("a take reads only its own keys in the backlog of another source, and stays behind those", async (t) => {
  const { inbox, inboxWith, pool, schema } = await testInbox(t);
  await inbox.work(() => undefined, { untilDrained: true }).finished;
  const keyed = (id: string, key: string) => ({ ...message(id), key });
  const backlog = Array.from({ length: 5_000 }, (_, n) => keyed(`old-${n}`, `key-${n}`));
  await inboxWith({ route: "paused" }).accept(backlog);
  const free = Array.from({ length: 20 }, (_, n) => keyed(`new-${n}`, `other-${n}`));
  await inboxWith({ route: "live" }).accept([...free, keyed("behind", "key-7")]);
  const client = await pool.connect();
  try {
    const read = async () =>
      (
        await client.query<{ n: number }>(
          `select pg_stat_get_xact_tuples_returned(indexrelid)::int as n from pg_index where indrelid = '${schema}.waiting'::regclass`,
        )
      ).rows.reduce((sum, { n }) => sum + n, 0);
    await client.query("begin");
    const before = await read();
    const { rows } = await client.query<{ message_id: string | null }>(
      `select message_id from ${schema}.take_spread_more($1, $2, 10000, 64, 100, 1000000, '{}', '{}', '{live}', 100, false, '{}', '{}', 0, '{}', '{}', '{}', null, null)`,
      [inbox.consumer, randomUUID()],
    );
    const entries = (await read()) - before;
    assert.deepEqual(
      rows.flatMap(({ message_id }) => message_id ?? []).sort(),
      free.map(({ id }) => id).sort(),
    );
    assert.ok(entries < 800, `it read ${entries} entries of indexes`);
  } finally {
    await client.query("rollback");
    client.release();
  }
});
