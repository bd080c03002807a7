import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { rotate } from "../../../src/retention.ts";
import { runHere } from "../../cli/in-process.ts";
import { hoursAgo } from "../reconcile/ledger-case.ts";
import { cleanupCase, fastPace, hour } from "./cleanup-case.ts";

test("a rotation deletes the previous generation when its window is over and every source makes progress", async (t) => {
  const { pool, url, schema, store, fill } = await cleanupCase(t);
  const rotated = async (): Promise<unknown> => (await rotate(store, fastPace)).ended;
  const ledger = async (): Promise<number> =>
    (await pool.query<{ n: number }>("select count(*)::int as n from ledger")).rows[0]!.n;
  await fill(Array.from({ length: 20_000 }, () => ({ id: randomUUID(), at: hoursAgo(20) })));
  await fill([{ id: "other", at: hoursAgo(1) }], "shipping");
  await assert.rejects(rotated(), { code: "window-too-short", message: /"shipping" has no window/ });
  await pool.query("delete from message where consumer = 'shipping'");
  // Responses, and attempts of messages that were applied in the end.
  await pool.query(
    `insert into response (digest, consumer, status, headers, body, answered_at)
     select digest, consumer, 200, '{}', '', processed_at from message limit 300`,
  );
  const attempt = `insert into attempt (digest, queue, outcome, tenant, producer, message_id, code, error, at)
     select digest, consumer, 'failed', tenant, producer, message_id, 'handler-failed', '', processed_at from message`;
  await pool.query(`${attempt} limit 300`);

  assert.equal(await rotated(), "rotated");
  assert.equal(await ledger(), 20_000, "the first one deletes nothing");
  await fill([{ id: "young", at: hoursAgo(1) }]);
  await pool.query(attempt);
  const beside = async (): Promise<unknown> =>
    (
      await pool.query(
        "select (select count(*) from response)::int as responses, (select count(*) from attempt)::int as attempts",
      )
    ).rows[0];
  assert.deepEqual(await beside(), { responses: 300, attempts: 301 });
  assert.equal(await rotated(), "too young");
  // More than a window later.
  await pool.query("update retention_guard set closed_at = closed_at - interval '25 hours'");
  await pool.query("update message_closed set processed_at = processed_at - interval '25 hours'");
  await pool.query("update response set answered_at = answered_at - interval '25 hours'");
  await pool.query("update attempt set at = at - interval '25 hours' where message_id <> 'young'");
  await pool.query("update source set advanced_at = now() - interval '1 hour'");
  const waits = await rotate(store, fastPace);
  assert.deepEqual([waits.ended, waits.waitsFor], ["waits", ["orders"]]);
  await pool.query("update source set advanced_at = now(), caught_up_at = now() - interval '2 hours'");
  assert.equal(await rotated(), "too young", "a source is two hours behind");
  await pool.query("update source set caught_up_at = now()");
  const command = await runHere(["retention", "clean", "--rotate", "--json", "--schema", schema], {
    env: { DATABASE_URL: url },
  });
  assert.equal(command.code, 0, command.stderr);
  const { ended, windowMs } = JSON.parse(command.stdout) as Record<string, unknown>;
  assert.deepEqual([ended, windowMs], ["rotated", 24 * hour]);
  assert.equal(await ledger(), 1);
  assert.deepEqual(await beside(), { responses: 0, attempts: 1 });
});

test("refuses to rotate while no consumer has a window", async (t) => {
  const { pool, store } = await cleanupCase(t);
  await pool.query("delete from retention");
  await assert.rejects(rotate(store), { code: "window-too-short", message: /No consumer has a window/ });
});
