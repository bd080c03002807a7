import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test, type TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { BacklogWatch, wholeQueue } from "../../src/inbox/run/backlog-watch.ts";
import { createProgress } from "../../src/inbox/run/progress.ts";
import { createAdmin, doctor, type BacklogPart, type Source } from "../../src/index.ts";
import { createLog } from "../../src/observe/log.ts";
import { reportBacklog } from "../../src/store/sources/backlog.ts";
import { reportProgress } from "../../src/store/sources/progress.ts";
import { countStuck } from "../../src/store/stuck/stuck.ts";
import { testInbox } from "../inbox/support.ts";
import { testStore } from "../operate/quarantine/support.ts";
import { until } from "../support/wait.ts";

const [consumer, source, everyMs] = ["billing", "kafka:payments", 15_000];
const decider = { by: "ann", why: "a test" };

async function setUp(t: TestContext) {
  const { store, pool } = await testStore(t);
  const admin = createAdmin({ store });
  /** A process that looks at the broker at the given second. */
  const member = (patienceMs?: number) => {
    const reader = { consumer, source, workerId: randomUUID() };
    const watch = new BacklogWatch(patienceMs);
    return (second: number, parts: readonly BacklogPart[], acknowledged = 0, oldestInHand?: number) =>
      reportBacklog(store, reader, {
        ...watch.look(parts, { acknowledged, oldestInHand }, second * 1_000),
        everyMs,
      });
  };
  /** The source had caught up an hour ago, and not since. */
  const fallBehind = async () => {
    await reportProgress(store, { consumer, source, workerId: randomUUID() }, { behindMs: 0, everyMs });
    await pool.query("update source set advanced_at = now() - interval '1 hour'");
    await pool.query("delete from worker where report is null");
  };
  const finding = async () => (await doctor(store)).find(({ code }) => code === "source-stalled")?.problem;
  return { store, pool, admin, member, fallBehind, finding };
}

const partitions = (first: number, isBeingRead = false): BacklogPart[] => [
  { name: "payments/0", messages: 900, position: String(first) },
  { name: "payments/1", messages: 40, position: "7", isBeingRead },
  { name: "payments/2", messages: 0, position: "3" },
];

test("the backlog counts each partition once, as its reader sees it, and is unknown without a current report", async (t) => {
  const { pool, admin, member, fallBehind } = await setUp(t);
  const backlog = async () => (await admin.retention()).sources[0]!.backlog;
  await fallBehind();
  assert.equal(await backlog(), undefined);
  const [first, second] = [member(), member()];
  const parts = (...counts: number[]) => counts.map((messages, at) => ({ name: `payments/${at}`, messages }));
  await first(0, parts(900, 45, 0));
  await second(0, parts(910, 40, 5_000));
  assert.equal(await backlog(), 940);
  await first(15, wholeQueue(0));
  await second(15, wholeQueue(7));
  assert.equal(await backlog(), 7);
  await second(30, wholeQueue(0));
  assert.equal(await backlog(), 0);
  await pool.query("update worker set lease_until = now() - interval '1 second'");
  assert.equal(await backlog(), undefined);
});

test("a partition that nobody reads is stuck, although the others move", async (t) => {
  const { admin, member, finding } = await setUp(t);
  const look = member();
  await look(0, partitions(0));
  await look(45, partitions(10), 10);
  assert.deepEqual(await admin.stuck(), []);
  await look(75, partitions(20), 20);
  const stuck = await admin.stuck();
  assert.deepEqual(stuck, [
    {
      ...{ consumer, destination: undefined, source, parts: ["payments/1"] },
      ...{ waitsFor: "reader", count: 40, forMs: 75_000, cause: undefined },
    },
  ]);
  assert.equal(countStuck(stuck, { consumer }), 40);
  assert.match((await finding())!, /"kafka:payments" for "billing" \(40 messages in .*payments\/1/);
});

test("a partition waits its turn while its owner settles others", async (t) => {
  const { admin, member } = await setUp(t);
  const [owner, other] = [member(), member()];
  for (const second of [0, 75]) {
    await owner(second, partitions(second, true), second);
    await other(second, partitions(second));
  }
  assert.deepEqual(await admin.stuck(), []);
  await owner(150, partitions(150, true), 75);
  await other(150, partitions(150));
  assert.deepEqual((await admin.stuck())[0]?.parts, ["payments/1"]);
});

test("a partition in which a delivery hangs is stuck, although its owner settles others", async (t) => {
  const { admin, member } = await setUp(t);
  const [owner, other] = [member(), member()];
  for (const second of [0, 45, 75]) {
    await owner(second, partitions(second, true), second, 1);
    await other(second, partitions(second));
  }
  assert.deepEqual((await admin.stuck())[0]?.parts, ["payments/1"]);
});

test("a delivery that hangs is stuck, although its process drains the rest of the queue", async (t) => {
  const { admin, member } = await setUp(t);
  const look = member();
  for (const second of [0, 45]) await look(second, wholeQueue(900 - second), second, 1);
  assert.deepEqual(await admin.stuck(), []);
  await look(75, wholeQueue(825), 75, 1);
  assert.deepEqual(
    (await admin.stuck()).map(({ count, forMs }) => ({ count, forMs })),
    [{ count: 1, forMs: 75_000 }],
  );
  await look(90, wholeQueue(810), 90, 91);
  assert.deepEqual(await admin.stuck(), []);
});

test("a queue that one process drains is not a problem, however far behind it is", async (t) => {
  const { admin, member, fallBehind, finding } = await setUp(t);
  await fallBehind();
  assert.notEqual(await finding(), undefined);
  const [active, standby] = [member(), member()];
  await standby(0, wholeQueue(1e6));
  assert.notEqual(await finding(), undefined, "a process that has settled nothing is no evidence");
  for (const second of [0, 75]) {
    await active(second, wholeQueue(1e6 + second), second, second + 1);
    await standby(second, wholeQueue(1e6 + second));
  }
  assert.deepEqual([await admin.stuck(), await finding()], [[], undefined]);
  assert.equal((await admin.retention()).sources[0]?.state, "progressing");

  await active(150, wholeQueue(1e6), 150, 76);
  assert.match((await finding())!, /1 message at the broker/, "one delivery stays in hand");
  await active(225, wholeQueue(2e6), 150, 76);
  assert.match((await finding())!, /over 1,000 messages at the broker/);
});

test("messages that hang in one process are stuck, although the queue looks empty to another", async (t) => {
  const { admin, member, finding } = await setUp(t);
  const [hanging, idle] = [member(), member()];
  for (const second of [0, 75]) {
    await hanging(second, wholeQueue(3), 0, 1);
    await idle(second, wholeQueue(0));
  }
  assert.match((await finding())!, /3 messages at the broker/);
  await hanging(90, wholeQueue(2), 1, 2);
  assert.deepEqual(await admin.stuck(), []);
});

test("messages that hang in one process stay stuck while another settles a message now and then", async (t) => {
  const { admin, member } = await setUp(t);
  const [hanging, working] = [member(), member()];
  // NATS counts the hanging messages for every process.
  await hanging(0, wholeQueue(3), 0, 1);
  await hanging(75, wholeQueue(3), 0, 1);
  await working(60, wholeQueue(3), 1);
  await working(75, wholeQueue(3), 1);
  assert.deepEqual(
    (await admin.stuck()).map(({ count, forMs }) => ({ count, forMs })),
    [{ count: 3, forMs: 75_000 }],
  );
});

test("a source that stands still does not advance when its reports take longer to arrive", async (t) => {
  const { store, admin } = await setUp(t);
  const reader = { consumer, source, workerId: randomUUID() };
  const caughtUp: (number | undefined)[] = [];
  const nothing = async () => undefined;
  const progress = createProgress({
    consumer,
    source: { name: source, lag: async () => (caughtUp.length === 0 ? 0 : 1) },
    records: {
      async report(report) {
        if (caughtUp.length > 0) await sleep(300);
        await reportProgress(store, reader, report);
        caughtUp.push((await admin.retention()).sources[0]?.caughtUpAt?.getTime());
      },
      leave: nothing,
      reportBacklog: nothing,
      withdrawBacklog: nothing,
      end: nothing,
    },
    everyMs: 3_000,
    noteLogs: nothing,
    counts: () => ({ taken: 0, acknowledged: 0, oldestInHand: undefined }),
    log: createLog(),
  });
  progress.start();
  await until(() => caughtUp.length > 1).finally(() => progress.stop(false));
  assert.notEqual(caughtUp[0], undefined);
  assert.equal(caughtUp[1], caughtUp[0]);
});

test("a pause is not a standstill, and the minute begins again after it", async (t) => {
  const { admin, member, fallBehind } = await setUp(t);
  await fallBehind();
  const look = member();
  for (const second of [0, 75]) await look(second, wholeQueue(5));
  assert.equal((await admin.stuck()).length, 1);
  await admin.pause(consumer, decider);
  assert.deepEqual(await admin.stuck({ afterMs: 0 }), []);
  await admin.resume(consumer, decider);
  assert.deepEqual(await admin.stuck(), []);
  assert.equal((await admin.stuck({ afterMs: 0 })).length, 1);
});

test("after a pause, running processes get a minute to report progress", async (t) => {
  const { store, pool, admin, fallBehind, finding } = await setUp(t);
  await fallBehind();
  await admin.pause(consumer, decider);
  await admin.resume(consumer, decider);
  assert.match((await finding())!, /running processes: 0/);

  const reader = { consumer, source, workerId: randomUUID() };
  await reportProgress(store, reader, { behindMs: undefined, everyMs });
  const state = async () => (await admin.retention()).sources.find((one) => one.source === source)?.state;
  assert.equal(await finding(), undefined);
  assert.equal(await state(), "progressing");
  await pool.query("update decision set decided_at = decided_at - interval '61 seconds'");
  assert.equal(await state(), "stalled");
  assert.match((await finding())!, /running processes: 1/);
});

test("a handler may take as long as stalledAfterMs says", async (t) => {
  const { admin, member } = await setUp(t);
  const look = member(600_000);
  for (const second of [0, 599]) await look(second, wholeQueue(5));
  assert.deepEqual(await admin.stuck(), []);
  await look(601, wholeQueue(5));
  assert.equal((await admin.stuck()).length, 1);
});

test("nothing is judged while a process that reports no backlog reads the source, because it may be draining it", async (t) => {
  const { store, admin, member } = await setUp(t);
  const look = member();
  for (const second of [0, 75]) await look(second, wholeQueue(5));
  await reportProgress(store, { consumer, source, workerId: randomUUID() }, { behindMs: undefined, everyMs });
  assert.deepEqual(await admin.stuck(), []);
});

const silent: Record<string, Partial<Source>> = {
  "a queue": { lag: async () => 40 },
  "partitions, none of which it was given": {
    lag: async () => undefined,
    backlog: async () => partitions(0).slice(1),
  },
};

for (const [kind, tells] of Object.entries(silent))
  test(`a run that gets nothing from ${kind} reports what waits, until it stops`, async (t) => {
    const { inbox, store } = await testInbox(t, { limits: { progressEveryMs: 200 } });
    const nothing = async () => undefined;
    const run = inbox.run(
      { name: source, start: nothing, settle: nothing, stop: nothing, close: nothing, ...tells },
      nothing,
    );
    const stuck = () => createAdmin({ store }).stuck({ afterMs: 300 });
    try {
      await until(async () => (await stuck())[0]?.count === 40);
    } finally {
      await run.stop();
    }
    assert.deepEqual(await stuck(), []);
  });
