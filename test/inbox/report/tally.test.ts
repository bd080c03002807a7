import assert from "node:assert/strict";
import { test } from "node:test";
import type pg from "pg";
import { PermanentError, type MessageHandler } from "../../../src/index.ts";
import { createCleanup } from "../../../src/inbox/maintenance/cleanup.ts";
import { watchDuplicates } from "../../../src/inbox/report/watch-ids.ts";
import { createLog } from "../../../src/observe/log.ts";
import { recentActivity } from "../../../src/store/tally.ts";
import { listSource } from "../waiting/support.ts";
import { keepLog } from "../../support/log.ts";
import { message, testInbox } from "../support.ts";

/** What the database has counted, over all minutes. */
async function tallyOf(pool: pg.Pool): Promise<Record<string, number>> {
  const { rows } = await pool.query<{ name: string; messages: number }>(
    "select producer || ' ' || outcome as name, sum(messages)::int as messages from tally group by name order by name",
  );
  return Object.fromEntries(rows.map(({ name, messages }) => [name, messages]));
}

test("the tally holds exactly the outcomes of runs, of calls, and of failed attempts", async (t) => {
  const { pool, inboxWith } = await testInbox(t);
  let failures = 0;
  const handler: MessageHandler = ({ id }) => {
    if (id === "never") throw new PermanentError("no");
    if (id === "later" && failures++ < 2) throw new Error("not yet");
  };
  const messages = Array.from({ length: 50 }, (_, i) => message(`m-${i}`));
  const more = [message("never"), message("m-0", { producer: "shop" })];
  await Promise.all([
    inboxWith({}).run(listSource([...messages, ...more]), handler).finished,
    inboxWith({}).run(listSource([message("later")]), handler).finished,
  ]);
  await inboxWith({}).run(listSource(messages.slice(0, 20)), handler).finished;
  // A process without a run writes with its first call, and then every ten seconds.
  await inboxWith({}).process(message("m-0"), handler);
  assert.deepEqual(await tallyOf(pool), {
    "payments applied": 51,
    "payments duplicate": 21,
    "payments failed": 2,
    "payments rejected": 1,
    "shop applied": 1,
  });
});

test("a tally that cannot be written is logged once, disturbs no run, and is written later", async (t) => {
  const { pool, inbox, logged } = await testInbox(t, { limits: { tallyEveryMs: 1 } });
  await pool.query("alter table tally rename to gone");
  for (const id of ["1", "2", "3"])
    assert.equal((await inbox.process(message(id), () => undefined)).settle, "ack");
  assert.equal(logged.filter((line) => line.includes("inbox status")).length, 1);
  await pool.query("alter table gone rename to tally");
  await inbox.run(listSource([message("4")]), () => undefined).finished;
  assert.deepEqual(await tallyOf(pool), { "payments applied": 4 });
});

test("a sender with many names adds few rows", async (t) => {
  const { pool, inbox } = await testInbox(t);
  const messages = Array.from({ length: 100 }, (_, i) => message("m", { producer: `p-${i}` }));
  await inbox.run(listSource(messages), () => undefined).finished;
  const counted = await tallyOf(pool);
  assert.deepEqual([Object.keys(counted).length, counted["other applied"]], [21, 80]);
});

test("the cleanup deletes counts after 14 days", async (t) => {
  const { pool, store } = await testInbox(t);
  await pool.query(
    "insert into tally select now() - days * interval '1 day', 'accounting', 'shop ' || days, 'applied', 1 from unnest(array[13, 15]) days",
  );
  await createCleanup({ store, log: createLog() }).once();
  assert.deepEqual(await tallyOf(pool), { "shop 13 applied": 1 });
});

test("the rate of a consumer that has just started counts from its start", async (t) => {
  const { pool, store } = await testInbox(t);
  const { rows } = await pool.query<{ seconds: number }>(`
    with minute as (select date_trunc('minute', now() - interval '2 minutes') as at),
         counted as (insert into tally select at, 'accounting', 'shop', 'applied', 6000 from minute),
         started as (insert into worker (id, queue, started_at, lease_until)
                     select gen_random_uuid(), 'accounting', at + interval '50 seconds', now() + interval '1 minute' from minute)
    select extract(epoch from now() - at - interval '50 seconds')::float8 as seconds from minute`);
  const [activity] = await recentActivity(store);
  const seconds = 6000 / activity!.perSecond;
  assert.ok(seconds >= rows[0]!.seconds && seconds < rows[0]!.seconds + 40, `${seconds} seconds`);
});

test("if duplicates cannot be watched, the log says so, and not that ids are not deleted", async (t) => {
  const { pool, store } = await testInbox(t);
  await pool.query("alter table tally rename to gone");
  const { logger, logged } = keepLog();
  await watchDuplicates(store, createLog(logger));
  assert.match(logged.join(), /^warn: The inbox could not find out whether/);
});
