import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { StuckWatch } from "../../src/doctor/stuck-watch.ts";
import { createAdmin, idempotent, ids, quarantine, retryIn } from "../../src/index.ts";
import { createLog } from "../../src/observe/log.ts";
import { transaction } from "../../src/store/connection.ts";
import { unbindSource } from "../../src/store/queue/routes.ts";
import { reportProgress } from "../../src/store/sources/progress.ts";
import { listFailing } from "../../src/store/stuck/failing.ts";
import { addToTally } from "../../src/store/tally.ts";
import { keepLog } from "../support/log.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { testStore } from "../operate/quarantine/support.ts";
import { gate, until } from "../support/wait.ts";
import { letTimePass } from "./time-passes.ts";
import { TestRoute } from "../support/route.ts";

const consumer = "billing";
const decider = { by: "ann", why: "a test" };
const message = (id: string, key?: string) => ({ producer: "shop", id, key, payload: "{}" });

async function setUp(t: TestContext) {
  const { store, pool } = await testStore(t);
  const { logger } = keepLog();
  const inbox = new TestRoute({
    store,
    consumer,
    logger,
    retry: { delayMs: 3_600_000, maxDelayMs: 3_600_000 },
  });
  const admin = createAdmin({ store });
  const stuck = async (): Promise<readonly string[]> =>
    (await admin.stuck()).map(({ count, waitsFor, cause }) => `${count} ${waitsFor} ${cause}`);
  const stuckLater = (): Promise<readonly string[]> => letTimePass(pool).then(stuck);
  return { store, pool, logger, inbox, admin, stuck, stuckLater };
}

const refused = Object.assign(new Error("no rates"), { code: "ECONNREFUSED" });

for (const [kind, error] of Object.entries({ counts: new Error("no rates"), "does not count": refused }))
  test(`a message whose failure ${kind} is stuck until its sender has delivered it again`, async (t) => {
    const { store, inbox, admin, stuck, stuckLater } = await setUp(t);
    const fail = (id: string) => inbox.process(message(id), () => Promise.reject(error));
    for (const id of ["1", "1", "2", "3"]) await fail(id);
    await inbox.process(message("later"), () => retryIn(5_000));
    assert.deepEqual(await stuck(), []);
    assert.equal((await admin.stuck({ afterMs: 0 }))[0]?.count, 3);
    assert.deepEqual(await stuckLater(), ["3 sender undefined"]);
    assert.equal((await fail("1")).attempts, error === refused ? undefined : 3);
    assert.deepEqual(await stuck(), ["3 sender undefined"]);

    await inbox.process(message("1"), () => undefined);
    await inbox.process(message("2"), () => quarantine("no such account"));
    const [left, ...others] = await listFailing(store);
    assert.deepEqual([left?.messageId, others], ["3", []]);
    assert.match(left!.error!, /^no rates/);
    await inbox.process(message("3"), () => undefined);
    assert.deepEqual(await stuck(), []);
  });

test("of more failures than are listed, the oldest are, and a code finds the others", async (t) => {
  const { store, pool } = await setUp(t);
  await pool.query(
    `insert into attempt (at, queue, outcome, tenant, producer, message_id, code, awaited)
     select now() - interval '1 hour' + n * interval '1 second', $1, 'failed', '', 'shop', n,
            case when n = 1500 then 'payload-key-missing' else 'handler-failed' end, gen_random_uuid()
       from generate_series(1, 2000) n`,
    [consumer],
  );
  const idsOf = async (code?: string): Promise<readonly number[]> =>
    (await listFailing(store, code === undefined ? {} : { code })).map(({ messageId }) => Number(messageId));
  assert.deepEqual(
    await idsOf(),
    Array.from({ length: 1_001 }, (_, at) => at + 1),
  );
  assert.deepEqual(await idsOf("payload-key-missing"), [1_500]);
});

test("a stored message that keeps failing is stuck, and one that asked for a delay is not", async (t) => {
  const { store, logger, inbox, admin, stuck, stuckLater } = await setUp(t);
  for (const id of ["fails", "waits", "waits too"]) await inbox.accept(message(id));
  await using _work = inbox.work(({ id }) => (id === "fails" ? assert.fail("no rates") : retryIn(3_600_000)));
  await until(async () => (await admin.countWaiting({ state: "scheduled" })) === 3);
  assert.deepEqual(await stuck(), []);
  assert.deepEqual(await stuckLater(), ["1 attempt undefined"]);
  assert.deepEqual(
    (await listFailing(store)).map(({ messageId }) => messageId),
    ["fails"],
  );
  const watch = new StuckWatch(store, [consumer], createLog(logger));
  await watch.look();
  assert.equal(watch.found[0]?.count, 1);
});

for (const protect of [ids(), idempotent()])
  for (const [kind, error] of Object.entries({ counts: new Error("no rates"), "does not count": refused }))
    test(`with ${protect.kind}, a message that blocks its lane with a failure that ${kind} is stuck until it succeeds`, async (t) => {
      const { store, pool, logger, stuck, stuckLater } = await setUp(t);
      const retry = { delayMs: 1, maxDelayMs: 1 };
      const inbox = new TestRoute({
        store,
        consumer,
        logger,
        protect,
        order: "block",
        retry,
        handlerTimeoutMs: 3_600_000,
      });
      const [broker, again, goOn] = [memoryBroker(), gate(), gate()];
      let calls = 0;
      broker.send([message("1", "key")]);
      await using _run = inbox.run(broker.source, () =>
        calls++ === 0 ? Promise.reject(error) : (again.open(), goOn.opened),
      );
      await again.opened;
      const found = [await stuck(), await stuckLater()];
      // As if its process had died long ago.
      await pool.query("update attempt set held_until = held_until - interval '1 day'");
      found.push(await stuck());
      await pool.query("update attempt set held_until = held_until + interval '1 day'");
      goOn.open();
      assert.deepEqual(found, [[], ["1 attempt undefined"], []]);
      await until(async () => (await stuck()).length === 0);
    });

test("a pause is no problem, and the age begins again at its end", async (t) => {
  const { inbox, admin, stuck, stuckLater } = await setUp(t);
  await inbox.accept(message("1"));
  assert.deepEqual(await stuckLater(), ["1 turn no-process"]);
  await admin.pause(consumer, decider);
  assert.deepEqual(await stuckLater(), []);
  await admin.resume(consumer, decider);
  assert.deepEqual(await stuck(), []);
  assert.deepEqual(await stuckLater(), ["1 turn no-process"]);
});

test("an old backlog is not stuck while it drains, but it is when its handler hangs", async (t) => {
  const { inbox, admin, stuck, stuckLater } = await setUp(t);
  for (let id = 0; id < 20; id++) await inbox.accept(message(String(id), "one key"));
  assert.deepEqual(await stuckLater(), ["20 turn no-process"]);
  const [begun, goOn] = [gate(), gate()];
  const work = inbox.work(() => (begun.open(), goOn.opened), { untilDrained: true });
  await begun.opened;
  const [draining, hanging] = [await stuck(), await admin.stuck({ afterMs: 0 })];
  goOn.open();
  await work.finished;
  assert.deepEqual([draining, await stuck()], [[], []]);
  assert.deepEqual(
    hanging.map(({ count, waitsFor, cause }) => [count, waitsFor, cause]),
    [[20, "turn", undefined]],
  );
});

test("an archive that release 0.1.0 has filled is not stuck, but a message without an origin is", async (t) => {
  const { pool, inbox, stuckLater } = await setUp(t);
  await inbox.accept(message("1"));
  await pool.query("update waiting set source = ''");
  await pool.query("update message set origin = 'payments[0]@7'");
  assert.deepEqual(await stuckLater(), []);
  await pool.query("update message set origin = null");
  assert.deepEqual(await stuckLater(), ["1 turn no-process"]);
});

test("an archive stops failing when it stores again, but a consumer with a worker does not", async (t) => {
  const { store, inbox, admin } = await setUp(t);
  const state = async (): Promise<string | undefined> => (await admin.consumers())[0]?.state;
  await addToTally(store, consumer, [{ producer: "shop", outcome: "failed", messages: 40, agoMs: 1_000 }]);
  assert.equal(await state(), "failing");
  await addToTally(store, consumer, [{ producer: "shop", outcome: "stored", messages: 1 }]);
  assert.notEqual(await state(), "failing");
  const work = inbox.work(() => undefined);
  await until(async () => (await state()) === "failing").finally(() => work.stop());
});

test("an archive is not stuck, but a consumer whose worker has gone is", async (t) => {
  const { store, logger, stuckLater } = await setUp(t);
  const reader = { consumer, source: "kafka:payments", workerId: crypto.randomUUID() };
  const inbox = new TestRoute({ store, consumer, logger, formerNames: [reader.source] });
  await reportProgress(store, reader, { behindMs: 0, everyMs: 15_000 });
  await inbox.accept(message("1"));
  assert.deepEqual(await stuckLater(), []);
  await inbox.work(() => undefined, { untilDrained: true }).finished;
  await inbox.accept(message("2"));
  assert.deepEqual(await stuckLater(), ["1 turn no-process"]);
});

test("an archive of a source that has ended is not stuck, but what a call has stored is", async (t) => {
  const { store, logger, inbox, admin, stuckLater } = await setUp(t);
  // As release 0.12.0 leaves an archive of a file.
  await new TestRoute({ store, consumer, logger, formerNames: ["ndjson:stream"] }).accept(message("1"));
  await transaction(store, (connection) => unbindSource(connection, consumer, "ndjson:stream"));
  assert.deepEqual([await admin.countWaiting(), await stuckLater()], [1, []]);
  await inbox.accept(message("2"));
  assert.deepEqual(
    (await stuckLater()).map((line) => line.replace(/^\d+ /, "")),
    ["turn no-process"],
  );
});
