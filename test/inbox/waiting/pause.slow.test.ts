import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { outcomeResponse } from "../../../src/webhooks/answer/outcome-response.ts";
import { codeOf } from "../../../src/errors.ts";
import { createAdmin, postgres } from "../../../src/index.ts";
import { Pause } from "../../../src/inbox/worker/pause.ts";
import { createLog } from "../../../src/observe/log.ts";
import { testDesk } from "../../cli/desk.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { payment, tenantDatabase } from "../many-schemas/support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { lengthenTimers } from "../../support/timers.ts";
import { gate, inTime, until } from "../../support/wait.ts";
import { effectsInOrder } from "./support.ts";
import { TestRoute } from "../../support/route.ts";

const ann = { by: "ann", why: "wrong rates" };

test("a pause holds for runs, new processes and callers, and loses nothing", async (t) => {
  const { store, pool, inboxWith } = await testInbox(t);
  const admin = createAdmin({ store });
  const line = ["1", "2", "3"].map((id) => message(id, { key: "k" }));
  const first = runOf(t, inboxWith({}), recordEffect);
  await first.deliver([message("before")]);
  assert.deepEqual(
    [await admin.pause("accounting", ann), await admin.pause("accounting", ann)],
    [true, false],
  );
  assert.equal((await until(first.health, ({ paused }) => paused)).status, "ok");
  const held = first.deliver(line);
  assert.equal((await inboxWith({}).accept(message("stored"))).outcome, "stored");
  await first.stop();
  assert.deepEqual(await held, ["release", "release", "release"]);

  const second = runOf(t, inboxWith({}), recordEffect);
  const again = second.deliver(line);
  await until(second.health, ({ inHand }) => inHand === 3);
  const { settle, error } = await inboxWith({}).process(message("call"), recordEffect);
  assert.deepEqual([settle, codeOf(error)], ["retry", "consumer-paused"]);
  const tx = await pool.connect();
  await tx.query("begin");
  const joined = await inboxWith({})
    .processInTransaction(tx, message("call"), () => 1)
    .catch(codeOf);
  await tx.query("rollback").finally(() => tx.release());
  assert.equal(joined, "consumer-paused");
  assert.deepEqual(await effectsInOrder(pool), ["before"]);

  await admin.resume("accounting", ann);
  assert.deepEqual(await again, ["ack", "ack", "ack"]);
  const order = await until(
    () => effectsInOrder(pool),
    (ids) => ids.includes("stored"),
  );
  await second.stop();
  assert.deepEqual(
    order.filter((id) => id !== "stored"),
    ["before", "1", "2", "3"],
  );
  assert.deepEqual(
    (await admin.decisions()).map(({ kind, by }) => `${kind} ${by}`),
    ["resume ann", "pause ann"],
  );
});

test("a pause in the schema inbox holds for all schemas", async (t) => {
  const { pool } = await tenantDatabase(t, ["a"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = () => new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  await inbox().process(payment("a", "before"), () => []);
  await createAdmin({ store: store.home }).pause("accounting", ann);
  assert.equal(codeOf((await inbox().process(payment("a", "m"), () => [])).error), "consumer-paused");
  const tx = await pool.connect();
  await tx.query("begin");
  const joined = await inbox()
    .processInTransaction(tx, payment("a", "m"), () => 1)
    .catch(codeOf);
  await tx.query("rollback").finally(() => tx.release());
  assert.equal(joined, "consumer-paused");
});

test("the messages of a paused schema are kept and acknowledged, while the others go on", async (t) => {
  const { pool } = await tenantDatabase(t, ["a", "b"]);
  const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
  const inbox = () => new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
  await inbox().process(payment("a", "before"), () => []);
  const admin = createAdmin({ store: store.storeOf("tenant_a") });
  await admin.pause("accounting", ann);
  const handled: string[] = [];
  const run = runOf(t, inbox(), ({ id }) => void handled.push(id));
  const settled = await run.deliver([payment("a", "a1"), payment("b", "b1")]);
  assert.deepEqual([settled, handled], [["ack", "ack"], ["b1"]]);
  assert.equal((await run.health()).status, "ok");
  await admin.resume("accounting", ann);
  await until(() => handled.includes("a1"));
  await run.stop();
});

test("inbox pause and inbox resume need a known consumer and a reason, and status tells of them", async (t) => {
  const { store, inbox } = await testDesk(t);
  await new TestRoute({ store, consumer: "accounting" }).process(message("1"), () => []);
  assert.match((await inbox("pause", "acounting", "--why", "x")).stderr, /There are: "accounting"/);
  assert.equal((await inbox("pause", "accounting")).code, 2);
  assert.match((await inbox("pause", "accounting", "--dry-run")).stderr, /would be paused/);
  assert.match((await inbox("status")).stdout, /last applied\naccounting +receiving .* ago/);
  await inbox("pause", "accounting", "--by", "ann", "--why", "wrong rates");
  const { code, stdout, stderr } = await inbox("status");
  assert.equal(code, 3);
  assert.match(stdout + stderr, /accounting +paused[^]*ann paused accounting .* ago: wrong rates/);
  assert.match((await inbox("resume", "accounting", "--why", "mended")).stderr, /is resumed/);
  assert.equal((await inbox("status")).code, 0);
});

test("a paused receiver asks its sender to come again", async (t) => {
  const { inbox, store } = await testInbox(t);
  await new TestRoute({ store, consumer: "accounting" }).process(message("first"), recordEffect);
  await createAdmin({ store }).pause("accounting", ann);
  const response = outcomeResponse(await inbox.process(message("second"), recordEffect));
  assert.deepEqual([response.status, response.headers.get("retry-after")], [503, "5"]);
});

/** As long as a pause may take to reach a process. */
const reachMs = 2_000;

for (const isolation of ["read committed", "serializable"] as const)
  test(`${isolation}: a pause holds for calls that were waiting for their key`, async (t) => {
    const { inbox, store, effects, logged } = await testInbox(t, { isolation });
    await inbox.process(message("before"), () => undefined);
    const admin = createAdmin({ store });
    const [begun, mayEnd] = [gate(), gate()];
    const [first, second, third] = ["1", "2", "3"].map((id) => message(id, { key: "k" }));
    const running = inbox.process(first!, async (received, context) => {
      begun.open();
      await mayEnd.opened;
      return recordEffect(received, context);
    });
    await begun.opened;
    const call = async () =>
      (
        await Promise.all([inbox.process(second!, recordEffect), inbox.processBatch([third!], recordEffect)])
      ).flat();
    const waiting = call();
    await admin.pause("accounting", ann);
    await sleep(reachMs);
    mayEnd.open();
    assert.equal((await running).outcome, "applied");
    assert.deepEqual(
      (await waiting).map(({ error }) => codeOf(error)),
      ["consumer-paused", "consumer-paused"],
    );
    assert.deepEqual(await effects(), { 1: 1 });
    assert.deepEqual(
      logged.filter((line) => line.includes("failed")),
      [],
    );

    await admin.resume("accounting", ann);
    await until(call, (outcomes) => outcomes.every(({ settle }) => settle === "ack"));
    assert.deepEqual(await effects(), { 1: 1, 2: 1, 3: 1 });
  });

test("a pause that a slow transaction sees is not overruled by an outdated answer", async (t) => {
  const { store } = await testInbox(t);
  const pause = new Pause(store, "accounting", createLog(keepLog().logger));
  await pause.load(store);
  await until(() => pause.isOutdated);
  // The age includes the time that the question was under way.
  await pause.renewWith(() => Promise.resolve({ isOn: true, ageMs: 600_000 }));
  assert.equal(pause.isOn, true);
  await until(async () => (await pause.refresh(), !pause.isOn));
});

test("a pause refuses calls in their order, and a refused call does not run after the pause", async (t) => {
  const { inbox, store, effects } = await testInbox(t);
  await inbox.process(message("before"), () => undefined);
  const admin = createAdmin({ store });
  const [begun, mayEnd] = [gate(), gate()];
  const running = inbox.process(message("1", { key: "k" }), async () => {
    begun.open();
    await mayEnd.opened;
  });
  await begun.opened;
  const refused: string[] = [];
  const call = async (id: string): Promise<void> => {
    const { error } = await inbox.process(message(id, { key: "k" }), recordEffect);
    refused.push(`${id} ${codeOf(error)}`);
  };
  const waiting = [call("2"), call("3")];
  await admin.pause("accounting", ann);
  await sleep(reachMs);
  await Promise.all([...waiting, call("4"), call("5")]);
  assert.deepEqual(
    refused,
    ["2", "3", "4", "5"].map((id) => `${id} consumer-paused`),
  );

  await admin.resume("accounting", ann);
  await until(async () => (await inbox.process(message("other"), () => undefined)).settle === "ack");
  mayEnd.open();
  await running;
  await inbox.process(message("6", { key: "k" }), recordEffect);
  assert.deepEqual(await effects(), { 6: 1 });
});

test("a pause holds for a new process whose only connection is slow to come", async (t) => {
  const { inbox, inboxWith, store, pool, effects } = await testInbox(
    t,
    { connectTimeoutMs: 60_000 },
    { max: 1 },
  );
  await inboxWith({}).process(message("before"), () => undefined);
  await createAdmin({ store }).pause("accounting", ann);
  const only = await pool.connect();
  const called = inbox.process(message("1"), recordEffect);
  // One waiter asks about the pause. The other is the message, which has gone on without the answer.
  await until(() => pool.waitingCount >= 2);
  only.release();
  assert.equal(codeOf((await called).error), "consumer-paused");
  assert.deepEqual(await effects(), {});
});

test("a pause holds for the message of a run that was waiting for the only connection", async (t) => {
  const { inbox, pool } = await testInbox(t, { connectTimeoutMs: 60_000 }, { max: 1 });
  const run = runOf(t, inbox, recordEffect);
  await run.deliver([message("before")]);
  const only = await pool.connect();
  const settled = run.deliver([message("1")]);
  await only.query(
    "insert into decision (kind, queue, decided_by, reason, subject) values ('pause', 'accounting', 'ann', 'wrong rates', '{}')",
  );
  await sleep(reachMs);
  only.release();
  await until(run.health, ({ paused }) => paused);
  await run.stop();
  assert.deepEqual([await settled, await effectsInOrder(pool)], [["release"], ["before"]]);
});

test("a pause holds for a caller's transaction whose snapshot is older than the pause", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  await inbox.process(message("before"), () => undefined);
  const tx = await pool.connect();
  onTestEnd(t, () => tx.release(true));
  await tx.query("begin isolation level repeatable read; select 1");
  await createAdmin({ store }).pause("accounting", ann);
  await sleep(reachMs);
  // Only another connection sees the pause, and the call gives it a second. On a busy machine, that is too short.
  lengthenTimers(t.mock, 1_000);
  await assert.rejects(
    inbox.processInTransaction(tx, message("1"), () => 1),
    { code: "consumer-paused" },
  );
});

test("a call is busy while the pause of its own schema cannot be read for a lock", async (t) => {
  const { inbox, inboxWith, pool, effects } = await testInbox(t);
  await inboxWith({}).process(message("before"), () => undefined);
  const other = await pool.connect();
  onTestEnd(t, () => other.release(true));
  await other.query("begin; lock table decision");
  let ran = 0;
  const { outcome } = await inTime(
    "the call ends",
    inbox.process(message("1"), () => void ran++),
  );
  await other.query("rollback");
  assert.deepEqual([outcome, ran], ["busy", 0]);
  assert.equal((await inbox.process(message("1"), recordEffect)).outcome, "applied");
  assert.deepEqual(await effects(), { 1: 1 });
});

for (const [state, sql] of [
  ["missing", "drop table inbox.decision cascade"],
  ["locked", "begin; lock table inbox.decision"],
] as const)
  test(`a call for a healthy schema is applied although the pause of the schema inbox is ${state}`, async (t) => {
    const { pool } = await tenantDatabase(t, ["a"]);
    const store = postgres(pool, { schema: ({ tenant }) => `tenant_${tenant}` });
    const inbox = new TestRoute({ store, consumer: "accounting", logger: keepLog().logger });
    const other = await pool.connect();
    onTestEnd(t, () => other.release(true));
    await other.query(sql);
    const { outcome, result } = await inTime(
      "the call ends",
      inbox.process(payment("a", "m"), async (_, { tx }) => (await tx.query("show lock_timeout")).rows),
    );
    assert.deepEqual([outcome, result], ["applied", [{ lock_timeout: "0" }]]);
  });
