import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { createAdmin, postgres, quarantine } from "../../../src/index.ts";
import { createLog } from "../../../src/observe/log.ts";
import { createEffort } from "../../../src/inbox/maintenance/effort.ts";
import { needsAttention } from "../../../src/operate/retention/retention-status.ts";
import { listRetention, type RetentionRow } from "../../../src/store/retention/list-retention.ts";
import { setWindow } from "../../../src/store/retention/set-window.ts";
import { grantRights } from "../../../src/store/schema/rights.ts";
import { hoursAgo } from "../reconcile/ledger-case.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { ownServer, testPool } from "../../support/postgres.ts";
import { until } from "../../support/wait.ts";
import {
  caughtUp,
  cleanMessages,
  cleanupCase,
  cleanupOf,
  fastPace,
  hour,
  stoodStill,
  type CleanupCase,
} from "./cleanup-case.ts";
import { TestRoute } from "../../support/route.ts";

const ann = { by: "ann", why: "test" };

const old = (count: number): { id: string; at: Date }[] =>
  Array.from({ length: count }, () => ({ id: randomUUID(), at: hoursAgo(48) }));

const retentionOf = async ({ store }: CleanupCase): Promise<RetentionRow> =>
  (await listRetention(store, "accounting"))[0]!;

test("deletes messages that were applied before the window, with their responses and attempts, and nothing else", async (t) => {
  const { pool, fill, cleanup, ids } = await cleanupCase(t);
  await fill([
    ...old(3_000),
    { id: "young", at: hoursAgo(23) },
    { id: "stored", at: null },
    { id: "answered", at: hoursAgo(30) },
  ]);
  await pool.query(
    `insert into response (digest, consumer, status, headers, body)
     select digest, consumer, 200, '{}', '' from message where message_id in ('answered', 'young')`,
  );
  await pool.query(
    `insert into attempt (digest, queue, outcome, tenant, producer, message_id, code, error)
     select digest, consumer, 'failed', tenant, producer, message_id, 'handler-failed', ''
       from message where message_id in ('answered', 'stored')`,
  );
  const cleaned = await cleanMessages(await cleanup());
  assert.deepEqual([cleaned.ended, cleaned.deleted], ["done", 3_001]);
  assert.ok(cleaned.parts > 1, "in more than one part");
  assert.deepEqual(await ids(), ["stored", "young"]);
  assert.equal((await pool.query("select from response")).rowCount, 1);
  assert.deepEqual((await pool.query("select message_id from attempt")).rows, [{ message_id: "stored" }]);
  assert.equal((await cleanMessages(await cleanup())).deleted, 0);
});

test("a message whose id is deleted does not seem to wait for its sender again", async (t) => {
  const { pool, fill, cleanup } = await cleanupCase(t);
  await fill([{ id: "applied", at: hoursAgo(30) }]);
  await pool.query(
    `insert into attempt (awaited, queue, outcome, tenant, producer, message_id, code, error)
     select one.digest, m.consumer, 'failed', m.tenant, m.producer, one.id, 'busy', ''
       from message m, lateral (values (m.digest, 'applied'), (gen_random_uuid(), 'missing')) one (digest, id)`,
  );
  assert.equal((await cleanMessages(await cleanup())).deleted, 1);
  assert.deepEqual((await pool.query("select message_id from attempt")).rows, [{ message_id: "missing" }]);
});

test("moves the horizon before it deletes, later by the skew of clocks", async (t) => {
  const { pool, fill, cleanup } = await cleanupCase(t);
  await fill(old(10));
  await (await cleanup({ skewMs: hour })).once();
  const { rows } = await pool.query<{ deleted: number; skew: number }>(
    `select extract(epoch from now() - deleted_to)::float8 / 3600 as deleted,
            extract(epoch from horizon - deleted_to)::float8 as skew from retention`,
  );
  assert.ok(Math.abs(rows[0]!.deleted - 24) < 0.1, `${rows[0]!.deleted}`);
  assert.equal(rows[0]!.skew, 3_600);
});

test("deletes nothing of a consumer without a window, or whose window was removed", async (t) => {
  const { store, fill, cleanup, count } = await cleanupCase(t);
  await fill(old(10));
  await fill(old(10), "shipping");
  await setWindow(store, { consumer: "accounting" }, "forever", ann);
  const none = await cleanMessages(await cleanup());
  assert.deepEqual([none.ended, none.deleted, await count()], ["done", 0, 20]);
  await setWindow(store, { consumer: "accounting" }, 24 * hour, ann);
  assert.equal((await cleanMessages(await cleanup())).deleted, 10);
  assert.equal(await count(), 10);
});

test("deletes nothing of a consumer while a source is stalled, or has never caught up", async (t) => {
  const given = await cleanupCase(t);
  const { pool, fill, cleanup, count } = given;
  await fill(old(10));
  await pool.query("update source set advanced_at = now() - interval '41 minutes'");
  await (await cleanup()).once();
  assert.deepEqual((await retentionOf(given)).waitsFor, ["orders"]);
  await pool.query("update source set advanced_at = now()");
  await pool.query("insert into source (consumer, source, every_ms) values ('accounting', 'refunds', 15000)");
  await (await cleanup()).once();
  assert.deepEqual((await retentionOf(given)).waitsFor, ["refunds"]);
  assert.equal(await count(), 10);
  const { rows } = await pool.query("select from retention where deleted_to > '-infinity'");
  assert.equal(rows.length, 0, "no horizon moved");
});

test("goes by the clock for a consumer that was retired", async (t) => {
  const { pool, fill, cleanup, ids } = await cleanupCase(t);
  await fill([...old(10), { id: "23 hours", at: hoursAgo(23) }]);
  await pool.query("delete from source");
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["23 hours"]);
});

test("tells once that a source was not read for over a day, and what to do", async (t) => {
  const { pool, fill, cleanup, count } = await cleanupCase(t);
  await fill(old(10));
  const { logger, logged } = keepLog();
  const worker = await cleanup({}, { log: createLog(logger) });
  await pool.query("update source set advanced_at = now() - interval '23 hours'");
  await worker.once();
  assert.deepEqual(logged, []);
  await pool.query("update source set source = 'orders $(id)', advanced_at = now() - interval '25 hours'");
  await worker.once();
  await worker.once();
  assert.equal(logged.length, 1);
  assert.match(
    logged[0]!,
    /run: npx --no-install inbox retention retire 'orders \$\(id\)' --consumer accounting --schema \w+$/,
  );
  assert.equal(await count(), 10);
});

test("does not count the time in which a source made no progress as age", async (t) => {
  const { pool, fill, cleanup, ids } = await cleanupCase(t);
  await stoodStill(pool, 20, 10);
  // Outside the window: 24 hours of progress end 34 hours ago.
  await stoodStill(pool, 60, 36);
  await fill([
    { id: "33 hours", at: hoursAgo(33) },
    { id: "35 hours", at: hoursAgo(35) },
  ]);
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["33 hours"]);
  await stoodStill(pool, 9, 7);
  await pool.query("truncate ledger_stretch");
  await fill([
    { id: "37 hours", at: hoursAgo(37) },
    { id: "61 hours", at: hoursAgo(61) },
  ]);
  // 24 hours of progress now end 36 hours ago, where an older stop ends. What may be deleted never moves back.
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["33 hours"]);
});

test("knows nothing about the time before a source had caught up for the first time", async (t) => {
  const { pool, fill, cleanup, count } = await cleanupCase(t);
  await pool.query("update source set since = now() - interval '23 hours'");
  await fill(old(10));
  await (await cleanup()).once();
  assert.equal(await count(), 10);
  await pool.query("update source set since = now() - interval '25 hours'");
  await (await cleanup()).once();
  assert.equal(await count(), 0);
});

test("goes by the slowest of two sources", async (t) => {
  const { pool, fill, cleanup, ids } = await cleanupCase(t);
  await caughtUp(pool, { source: "refunds" });
  await pool.query("update source set caught_up_at = now() - interval '5 hours' where source = 'refunds'");
  await fill([
    { id: "28 hours", at: hoursAgo(28) },
    { id: "30 hours", at: hoursAgo(30) },
  ]);
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["28 hours"]);
});

test("a producer can have a shorter or a longer window than its consumer", async (t) => {
  const { store, fill, cleanup, ids } = await cleanupCase(t);
  await setWindow(store, { consumer: "accounting", producer: "partner" }, 72 * hour, ann);
  await setWindow(store, { consumer: "accounting", producer: "clicks" }, 2 * hour, ann);
  await fill([
    { id: "partner, 48", producer: "partner", at: hoursAgo(48) },
    { id: "partner, 80", producer: "partner", at: hoursAgo(80) },
    { id: "clicks, 3", producer: "clicks", at: hoursAgo(3) },
    { id: "clicks, 1", producer: "clicks", at: hoursAgo(1) },
    { id: "others, 48", at: hoursAgo(48) },
    { id: "others, 3", at: hoursAgo(3) },
  ]);
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["clicks, 1", "others, 3", "partner, 48"]);
});

test("keeps the ids of messages in quarantine, and of applied messages that are in conflict with one", async (t) => {
  const { pool, store, cleanup, ids } = await cleanupCase(t);
  const inbox = new TestRoute({ store, consumer: "accounting", retention: "1d" });
  const message = (id: string, payload = id) => ({ producer: "payments", id, payload });
  await inbox.process(message("rejected"), async () => quarantine("unknown account"));
  for (const id of ["conflict", "decided", "plain"]) await inbox.process(message(id), async () => undefined);
  for (const id of ["conflict", "decided"])
    await inbox.process(message(id, "changed"), async () => undefined);
  const admin = createAdmin({ store });
  const [decided] = await admin.listQuarantine({ messageId: "decided" });
  await admin.decide("discard", decided!.id, ann);
  await inbox.accept(message("waiting"));
  await pool.query("update message set processed_at = processed_at - interval '2 days'");
  await (await cleanup()).once();
  assert.deepEqual(await ids(), ["conflict", "rejected", "waiting"]);
});

test("once a day, deletes ids that were discarded or repaired under another id a window ago, and attempts of messages that were never applied", async (t) => {
  const { pool, store, cleanup, ids } = await cleanupCase(t);
  const inbox = new TestRoute({ store, consumer: "accounting", retention: "1d" });
  const admin = createAdmin({ store });
  for (const id of ["over", "lately", "open", "twice", "renamed"]) {
    await inbox.process({ producer: "shop", id, payload: id }, () => quarantine("no such account"));
  }
  // Another payload of this one needs a decision.
  await inbox.process({ producer: "shop", id: "twice", payload: "other" }, () => undefined);
  for (const { id, messageId, code } of await admin.listQuarantine()) {
    if (messageId === "renamed") await admin.repair(id, { id: "repaired" }, ann);
    else if (messageId !== "open" && code !== "payload-conflict") await admin.decide("discard", id, ann);
  }
  await pool.query(
    `update quarantine set decided_at = now() - interval '25 hours'
      where message_id in ('over', 'twice', 'renamed') and status <> 'open'`,
  );
  await pool.query("delete from attempt");
  await pool.query(
    `insert into attempt (digest, queue, outcome, tenant, producer, message_id, code, error, at)
     select gen_random_uuid(), 'accounting', 'failed', '', 'shop', 'never-' || hours, 'handler-failed', '',
            now() - hours * interval '1 hour'
       from unnest(array[1, 25]) as hours`,
  );
  const attempts = async (): Promise<number> => (await pool.query("select from attempt")).rowCount!;
  const worker = await cleanup();
  assert.equal((await cleanMessages(worker)).deleted, 2);
  assert.deepEqual([await ids(), await attempts()], [["lately", "open", "repaired", "twice"], 1]);
  const discarded = await admin.listQuarantine({ status: "discarded" });
  assert.equal(discarded.length, 3, "entries stay until a purge");
  await pool.query("update attempt set at = now() - interval '25 hours'");
  // Midnight can pass during the test.
  await pool.query("update housekeeping set finished_at = clock_timestamp() + interval '1 second'");
  await worker.once();
  assert.equal(await attempts(), 1, "not twice a day");
  await pool.query("update housekeeping set finished_at = finished_at - interval '1 day'");
  await worker.once();
  assert.equal(await attempts(), 0);
});

test("the id of a discarded message is deleted after its window, also if its entry was purged before", async (t) => {
  const { pool, store, cleanup, ids } = await cleanupCase(t);
  const inbox = new TestRoute({ store, consumer: "accounting", retention: "1d" });
  const admin = createAdmin({ store });
  await inbox.process({ producer: "shop", id: "m1", payload: "" }, () => quarantine("no such account"));
  await admin.decide("discard", (await admin.listQuarantine())[0]!.id, ann);
  await admin.purge({ decidedBeforeMs: 0 }, ann);
  const worker = await cleanup();
  await worker.once();
  assert.deepEqual(await ids(), ["m1"]);
  await pool.query("update attempt set at = at - interval '25 hours'");
  await pool.query("update housekeeping set finished_at = finished_at - interval '1 day'");
  await worker.once();
  assert.deepEqual(await ids(), []);
});

test("of eight processes beside claims one cleans up, nothing deadlocks, and everything old is deleted", async (t) => {
  const { pool, store, fill, cleanup, count } = await cleanupCase(t);
  await fill(old(20_000));
  // The process that gets the lease waits here until the others have asked for it.
  const holder = await pool.connect();
  onTestEnd(t, () => holder.release(true));
  await holder.query("begin; lock table ledger_stretch in exclusive mode");
  const inbox = new TestRoute({ store, consumer: "accounting", retention: "1d" });
  let cleaning = true;
  const claims = (async () => {
    let applied = 0;
    while (cleaning) {
      const messages = Array.from({ length: 20 }, () => ({
        producer: "payments",
        id: randomUUID(),
        payload: "x",
      }));
      const outcomes = await inbox.processBatch([...messages, ...messages], () => []);
      applied += outcomes.filter(({ outcome }) => outcome === "applied").length;
    }
    return applied;
  })();
  const workers = await Promise.all(Array.from({ length: 8 }, () => cleanup({ busyPercent: 60 })));
  let running = workers.length;
  const [all] = await Promise.all([
    Promise.all(workers.map((worker) => cleanMessages(worker).finally(() => running--))),
    until(() => running <= 1).finally(() => holder.query("rollback")),
  ]);
  cleaning = false;
  const applied = await claims;
  const endings = all.map(({ ended }) => ended).sort();
  assert.deepEqual(endings, [...Array.from({ length: 7 }, () => "busy"), "done"]);
  assert.equal(
    all.reduce((sum, { deleted }) => sum + deleted, 0),
    20_000,
  );
  assert.equal(await count(), applied);
});

test("leaves a part that stays locked for the next run", async (t) => {
  const { pool, fill, cleanup, count } = await cleanupCase(t);
  await fill(old(5_000));
  const holder = await pool.connect();
  try {
    await holder.query("begin");
    await holder.query("select from message limit 1 for update");
    const { ended, deleted, locked } = await cleanMessages(await cleanup({ lockTimeoutMs: 1 }));
    assert.deepEqual([ended, deleted > 0, locked], ["done", true, 20]);
    assert.equal(await count(), 5_000 - deleted);
    await holder.query("rollback");
  } finally {
    holder.release();
  }
  await (await cleanup()).once();
  assert.equal(await count(), 0);
});

test("a run that is stopped keeps what it did, and the next one does the rest", async (t) => {
  const { fill, cleanup, count } = await cleanupCase(t);
  await fill(old(5_000));
  const stopping = new AbortController();
  const first = cleanMessages(await cleanup({ partMs: 1, busyPercent: 1 }), stopping.signal);
  while ((await count()) === 5_000) continue;
  stopping.abort();
  const { ended, deleted } = await first;
  assert.equal(ended, "stopped");
  assert.ok(deleted > 0 && deleted < 5_000, `${deleted}`);
  assert.equal((await cleanMessages(await cleanup())).deleted, 5_000 - deleted);
});

test("a connection that is killed loses one part, and the error is shown", async (t) => {
  const { pool, store, fill, cleanup } = await cleanupCase(t);
  await fill(old(3_000));
  const holder = await pool.connect();
  try {
    await holder.query("begin");
    await holder.query("select from message limit 1 for update");
    const { rows: own } = await holder.query<{ pid: number }>("select pg_backend_pid() as pid");
    const worker = await cleanup({ lockTimeoutMs: 60_000 });
    const failed = assert.rejects(worker.once());
    for (;;) {
      const { rows } = await pool.query<{ pid: number }>(
        "select pid from pg_stat_activity where $1 = any (pg_blocking_pids(pid))",
        [own[0]!.pid],
      );
      if (rows[0] === undefined) continue;
      await pool.query("select pg_terminate_backend($1)", [rows[0].pid]);
      break;
    }
    await failed;
    await holder.query("rollback");
    const status = await createAdmin({ store }).retention();
    assert.match(status.cleanups[0]?.lastError ?? "", /terminat|connection/i);
    assert.ok(needsAttention(status));
    const { ended, deleted } = await cleanMessages(worker);
    assert.deepEqual([ended, deleted], ["done", 3_000]);
  } finally {
    holder.release();
  }
});

test("does not read pages again in which nothing is old, and reads all after the table was rewritten", async (t) => {
  const { pool, fill, cleanup } = await cleanupCase(t);
  await fill(Array.from({ length: 4_000 }, (_, i) => ({ id: `${i}`, at: hoursAgo(20) })));
  const worker = await cleanup();
  const parts = async (): Promise<number> => (await cleanMessages(worker)).parts;
  await pool.query("update housekeeping set finished_at = clock_timestamp()");
  assert.ok((await parts()) > 0);
  assert.equal(await parts(), 0, "nothing in them is old");
  await pool.query("update retention set window_ms = window_ms / 2");
  const shorter = await cleanMessages(worker);
  assert.deepEqual([shorter.deleted > 0, shorter.ended], [true, "done"]);
  await fill(Array.from({ length: 4_000 }, (_, i) => ({ id: `again ${i}`, at: hoursAgo(1) })));
  await parts();
  assert.equal(await parts(), 0);
  await pool.query("vacuum full message");
  assert.ok((await parts()) > 0);
});

test("deletes day after day what comes in", async (t) => {
  const { pool, fill, cleanup, count } = await cleanupCase(t);
  // Rows that are made older here stay in their page, as they do where no one touches them.
  await pool.query("alter table message set (fillfactor = 10)");
  const worker = await cleanup();
  for (let day = 0; day < 6; day++) {
    await fill(Array.from({ length: 500 }, () => ({ id: randomUUID(), at: hoursAgo(0) })));
    await fill(
      Array.from({ length: 5 }, () => ({ id: randomUUID(), at: hoursAgo(0) })),
      "shipping",
    );
    await worker.once();
    // Half a day passes: everything is that much older.
    await pool.query("update message set processed_at = processed_at - interval '12 hours'");
    await pool.query("update ledger_stretch set oldest = oldest - interval '12 hours'");
    await pool.query(
      "update retention set deleted_to = deleted_to - interval '12 hours', horizon = horizon - interval '12 hours'",
    );
  }
  await worker.once();
  assert.equal(
    await count(),
    2 * 500 + 6 * 5,
    "the last day, and everything of the consumer without a window",
  );
});

test("the table stays as large as it is while messages come and go", async (t) => {
  // On a server of its own: elsewhere the snapshot of another test keeps vacuum from the dead rows.
  const { pool, fill, cleanup } = await cleanupCase(t, (await ownServer(t, { autovacuum: "off" })).url);
  const worker = await cleanup();
  const sizes: number[] = [];
  for (let cycle = 0; cycle < 10; cycle++) {
    await fill(old(4_000));
    await pool.query("update ledger_stretch set oldest = '-infinity'");
    await worker.once();
    // As autovacuum does between two runs.
    await pool.query("vacuum message");
    const { rows } = await pool.query<{ bytes: string }>(
      "select pg_relation_size('message') + pg_indexes_size('message') as bytes",
    );
    sizes.push(Number(rows[0]!.bytes));
  }
  assert.ok(sizes[9]! <= sizes[1]! * 1.3, sizes.join(" "));
});

test("works through the pool if the server refuses another connection", async (t) => {
  const { pool, url, schema, fill } = await cleanupCase(t);
  await fill(old(50));
  const role = `${schema}_app`;
  await pool.query(
    `create role ${role} login password 'test' connection limit 1; ${grantRights(schema, role)}`,
  );
  onTestEnd(t, async () => void (await pool.query(`drop owned by ${role}; drop role ${role}`)));
  const limited = Object.assign(new URL(url), { username: role, password: "test" });
  const own = await testPool(t, { url: limited.href, max: 1 });
  const cleaned = await cleanMessages(cleanupOf(postgres(own, { schema })));
  assert.deepEqual([cleaned.ended, cleaned.deleted], ["done", 50]);
});

test("works through the driver postgres.js, and through a pool of one connection that handlers use as well", async (t) => {
  const { pool, url, schema, fill } = await cleanupCase(t);
  await fill(old(50));
  const { default: postgresJs } = await import("postgres");
  const sql = postgresJs(url, { max: 1, onnotice: () => undefined });
  try {
    const cleaned = await cleanMessages(cleanupOf(postgres(sql, { schema })));
    assert.deepEqual([cleaned.ended, cleaned.deleted], ["done", 50]);
  } finally {
    await sql.end();
  }
  const one = postgres(await testPool(t, { url, schema, max: 1 }), { schema });
  const inbox = new TestRoute({ store: one, consumer: "accounting", lanes: 1 });
  await fill(old(2_000));
  await pool.query("truncate ledger_stretch");
  const [cleaned, processed] = await Promise.all([
    cleanMessages(cleanupOf(one, { ...fastPace, busyPercent: 20 })),
    inbox.process({ producer: "payments", id: "beside", payload: "x" }, async () => undefined),
  ]);
  assert.deepEqual([cleaned.deleted, processed.outcome], [2_000, "applied"]);
});

test("a cleanup that is behind warns once, and once more when it has caught up", async (t) => {
  const given = await cleanupCase(t);
  const { pool, store, fill, cleanup } = given;
  await fill(Array.from({ length: 500 }, () => ({ id: randomUUID(), at: hoursAgo(23) })));
  const { logger, logged } = keepLog();
  const worker = await cleanup({}, { log: createLog(logger) });
  assert.equal(worker.health().status, "idle");
  const clean = async (): Promise<readonly unknown[]> => [
    (await cleanMessages(worker)).deleted,
    worker.health().status,
    logged.length,
  ];
  assert.deepEqual(await clean(), [0, "ok", 0]);
  // For ten hours the source made progress, and nothing was deleted.
  await pool.query(
    `with m as (update message set processed_at = processed_at - interval '10 hours')
     update ledger_stretch set oldest = oldest - interval '10 hours'`,
  );
  const { overdueMs } = await retentionOf(given);
  assert.ok(Math.abs(overdueMs / hour - 9) < 0.1, `${overdueMs}`);
  assert.ok(needsAttention(await createAdmin({ store }).retention()));
  assert.deepEqual(await clean(), [500, "behind", 1]);
  assert.match(logged[0]!, /^warn: Cleanup is behind: the oldest ids of "accounting" .*(9h|8h59m) ago/);
  assert.deepEqual(await clean(), [0, "ok", 2]);
  assert.match(logged[1]!, /^warn: Cleanup has caught up/);
  assert.deepEqual(await clean(), [0, "ok", 2]);
});

test("a cleanup works more of the time only while it is behind, and less when it meets locks", () => {
  const after = (behind: boolean, ...locked: readonly boolean[]): number => {
    const effort = createEffort(10, behind);
    for (const one of locked) effort.note(one);
    return effort.percent();
  };
  const free = Array.from({ length: 50 }, () => false);
  assert.equal(after(false, ...free, true), 10);
  assert.equal(after(true, ...free), 50);
  assert.equal(after(true, ...free, true), 25);
  assert.equal(after(true, ...free, true, true, true), 10);
  assert.equal(createEffort(80, true).percent(), 80);
});
