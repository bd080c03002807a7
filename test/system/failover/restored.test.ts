import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import test from "node:test";
import { doctor } from "../../../src/doctor/doctor.ts";
import { postgres, quarantine } from "../../../src/index.ts";
import { LogNotes } from "../../../src/store/logs/settled-records.ts";
import { reportUse } from "../../../src/store/retention/report-use.ts";
import { rotateLedger } from "../../../src/store/retention/rotate-ledger.ts";
import { heartbeat } from "../../../src/store/workers/heartbeat.ts";
import { message, recordEffect, testInbox } from "../../inbox/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { backUp } from "./backup.ts";

const use = { retentionMs: Infinity, fromQueue: true };

test("a copy that was made while nothing ran raises no alarm, also on another server", async (t) => {
  const given = await testInbox(t);
  const { inbox, inboxWith, store, pool, logged } = given;
  await inbox.process(message("1"), recordEffect);
  await pool.query("update source set history = 'of another server'");
  await (
    await backUp(given)
  )();
  for (const id of ["2", "3"]) await inboxWith({}).process(message(id), recordEffect);
  assert.equal(logged.length, 1);
  assert.match(logged[0]!, /^warn: The inbox's tables were restored or moved/);
  assert.ok((await doctor(store)).every(({ code }) => code !== "messages-lost"));
});

/** Pretends that the last report went to a cluster with another identifier, or to this cluster on another timeline. */
const [upgrade, failover] = ["'^-?[0-9]+/', '1/'", "'/[0-9A-F]+/', '/FF/'"].map(
  (change) => `update source set history = regexp_replace(history, ${change})`,
);

for (const [name, change, isRunning, isAlarm] of [
  ["pg_upgrade raises no alarm if the consumer was stopped", upgrade, false, false],
  ["pg_upgrade of a running consumer's database may hide a restore", upgrade, true, true],
  ["a failover raises the alarm even if the consumer was stopped", failover, false, true],
] as const)
  test(name, async (t) => {
    const { store, pool } = await testInbox(t);
    const worker = { workerId: randomUUID(), queue: "accounting", leaseMs: 600_000, careful: false };
    if (isRunning) await heartbeat(store, worker);
    await reportUse(store, "accounting", use);
    await pool.query(change!);
    await reportUse(store, "accounting", { ...use, fromQueue: false });
    const { lost, copiedAt } = await reportUse(store, "accounting", use);
    assert.deepEqual([lost !== undefined, copiedAt !== undefined], [isAlarm, !isAlarm]);
    assert.equal((await reportUse(store, "accounting", use)).copiedAt, undefined);
  });

test("a copy that was made while a worker read a queue may lack messages", async (t) => {
  const given = await testInbox(t);
  const { store } = given;
  await heartbeat(store, { workerId: randomUUID(), queue: "accounting", leaseMs: 600_000, careful: false });
  await reportUse(store, "accounting", use);
  await (
    await backUp(given)
  )();
  assert.notEqual((await reportUse(store, "accounting", use)).lost, undefined);
  assert.ok((await doctor(store)).some(({ code }) => code === "messages-lost"));
});

test("a copy knows of a call that came right after a worker's first report", async (t) => {
  const given = await testInbox(t);
  const { inbox, store } = given;
  await inbox.work(recordEffect, { untilDrained: true }).finished;
  await heartbeat(store, { workerId: randomUUID(), queue: "accounting", leaseMs: 600_000, careful: false });
  await inbox.process(message("1"), recordEffect);
  await (
    await backUp(given)
  )();
  assert.notEqual((await reportUse(store, "accounting", use)).lost, undefined);
});

test("a copy from before the first call gets one warning, also on the same server", async (t) => {
  const given = await testInbox(t);
  const { inboxWith, store, logged } = given;
  const startWorker = () => reportUse(store, "accounting", { ...use, fromQueue: false });
  await startWorker();
  await (
    await backUp(given)
  )();
  assert.equal((await startWorker()).copiedAt, undefined);
  for (const id of ["1", "2"]) await inboxWith({}).process(message(id), recordEffect);
  assert.equal(logged.length, 1);
  assert.match(logged[0]!, /^warn: The inbox's tables were restored or moved/);
});

test("a process notices that the database has lost its last report", async (t) => {
  const given = await testInbox(t);
  const { store, pool } = given;
  await reportUse(store, "accounting", use);
  await pool.query("update source set caught_up_at = caught_up_at - interval '1 hour'");
  const restore = await backUp(given);
  const last = await reportUse(store, "accounting", use);
  await restore();
  const { lost } = await reportUse(store, "accounting", { ...use, last });
  assert.ok(lost !== undefined && lost.to - lost.from >= 3_600_000);
});

test("a run that outlives a restore does not cover the gap with its next note", async (t) => {
  const given = await testInbox(t);
  const notes = new LogNotes(given.store, "accounting");
  const { history } = await notes.known(["log"], new Map([["log", 5n]]));
  await (
    await backUp(given)
  )();
  assert.notEqual((await notes.note([{ log: "log", offset: 50n, digest: "d", history }])).history, history);
  assert.equal((await notes.known(["log"])).notes.get("log")?.next, 5n);
});

test("sequences that were left behind are raised before the first claim in a caller's transaction", async (t) => {
  const { inbox, inboxWith, store, pool, schema } = await testInbox(t);
  await inbox.process(message("1"), recordEffect);
  assert.equal(await rotateLedger(store, { windowMs: 1, skewMs: 0, lockTimeoutMs: 60_000 }), "rotated");
  await pool.query("alter sequence generation restart; alter sequence horizon_mark restart");
  const client = await pool.connect();
  onTestEnd(t, () => client.release(true));
  await client.query("begin");
  const moved = inboxWith({ store: postgres(pool, { schema }) });
  assert.equal(
    (await moved.processInTransaction(client, message("1"), () => undefined)).outcome,
    "duplicate",
  );
});

test("every table can be published, and every sequence is raised after a move", async (t) => {
  const { pool, schema } = await testInbox(t);
  const { rows } = await pool.query(
    `select relname from pg_class c
      where relnamespace = $1::regnamespace and relname <> 'applied'
        and case relkind
              when 'r' then relreplident <> 'f' and not exists (select from pg_index where indrelid = c.oid and indisprimary)
              when 'S' then pg_get_functiondef('raise_sequences'::regproc) !~ ('raise_sequence[(][^,]*[.]' || relname || '''')
            end`,
    [schema],
  );
  assert.deepEqual(rows, []);
});

test("the count of deliveries stops at the largest integer", async (t) => {
  const { inbox, pool } = await testInbox(t);
  await inbox.process(message("1"), recordEffect);
  const conflict = () => inbox.process(message("1", { payload: "{}" }), () => quarantine("not reached"));
  await conflict();
  await pool.query("update quarantine set deliveries = 2147483647");
  assert.equal((await conflict()).outcome, "conflict");
  assert.deepEqual((await pool.query("select deliveries from quarantine")).rows, [
    { deliveries: 2 ** 31 - 1 },
  ]);
});
