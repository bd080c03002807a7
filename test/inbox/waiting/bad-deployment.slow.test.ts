import assert from "node:assert/strict";
import { test } from "node:test";
import { HandlerBreaker } from "../../../src/inbox/breaker/handler-breaker.ts";
import { byType, createAdmin, defineConsumer, type MessageHandler } from "../../../src/index.ts";
import { runOf } from "../memory-run.ts";
import { message, recordEffect, testInbox } from "../support.ts";
import { until } from "../../support/wait.ts";
import { effectsInOrder, listSource } from "./support.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { keepLog } from "../../support/log.ts";
import { resultOf } from "../../support/failed-call.ts";

const messages = (name: string) =>
  Array.from({ length: 20 }, (_, i) => message(`${name}-${i}`, { key: `k${i}` }));
const broken: MessageHandler = () => Promise.reject(new Error("broken"));

test("after a bad migration and a restart, all goes on in order, and only the poison message is in quarantine", async (t) => {
  const { pool, store, inboxWith, quarantined } = await testInbox(t, {
    lanes: 1,
    limits: { lookEveryMs: 20 },
  });
  const admin = createAdmin({ store });
  let calls = 0;
  const handler: MessageHandler = (one, context) => {
    calls++;
    return (one.id === "poison" ? broken : recordEffect)(one, context);
  };
  await pool.query("alter table applied rename message_id to other");
  const first = runOf(t, inboxWith({}), handler);
  await first.deliver([...messages("a"), message("poison"), ...messages("b")]);
  await until(async () => (await admin.countWaiting({ code: "consumer-failing" })) === 21);
  assert.equal((await admin.consumers())[0]?.state, "failing");
  await first.stop();
  const attempts = async (): Promise<unknown> => (await pool.query("select from attempt")).rowCount;
  const before = await attempts();
  const second = runOf(t, inboxWith({}), handler);
  calls = 0;
  await until(() => calls > 30);
  assert.equal(await attempts(), before);
  await pool.query("alter table applied rename other to message_id");
  await until(async () => (await admin.countWaiting()) === 0);
  await second.stop();
  const order = await effectsInOrder(pool);
  assert.equal(order.length, 40);
  for (let i = 0; i < 20; i++) assert.ok(order.indexOf(`a-${i}`) < order.indexOf(`b-${i}`));
  assert.deepEqual(
    (await quarantined()).map((row) => [row.message_id, row.attempts]),
    [["poison", 5]],
  );
});

test("a source that ends does not wait for its handler to be mended", async (t) => {
  const { inbox, quarantined } = await testInbox(t, { retry: { delayMs: 1, maxAttempts: 2 } });
  await inbox.run(listSource(messages("a")), broken).finished;
  assert.equal((await quarantined()).length, 20);
});

test("callers use up no attempts while everything fails, unless maxOutageMs is 0", async (t) => {
  const { inboxWith } = await testInbox(t);
  for (const [maxOutageMs, expected] of [
    [undefined, "failed"],
    [0, "rejected"],
  ] as const) {
    const inbox = inboxWith({ retry: { maxAttempts: 2, maxOutageMs } });
    await inbox.processBatch(messages(expected), broken);
    const again = await inbox.processBatch(messages(expected), broken);
    assert.deepEqual(new Set(again.map(({ outcome }) => outcome)), new Set([expected]));
  }
});

test("messages that are ignored do not hide that the handler is broken", async (t) => {
  const { inbox, quarantined } = await testInbox(t, { retry: { maxAttempts: 2 } });
  const handler = byType({ paid: broken }, { others: "ignore" });
  for (let round = 0; round < 2; round++)
    for (let i = 0; i < 20; i++) {
      await inbox.process(message(`viewed-${round}-${i}`, { type: "viewed" }), handler);
      await inbox.process(message(`paid-${i}`, { type: "paid" }), handler);
    }
  assert.deepEqual(await quarantined(), []);
});

function breakerWithClock() {
  const clock = { now: 0 };
  const breaker = new HandlerBreaker(60_000, () => clock.now);
  const fail = (id: number, code = ""): boolean =>
    breaker.failed({ digest: String(id), error: { code }, wasSpared: false });
  return { clock, breaker, fail };
}

test("bad messages among good ones never open the breaker, however often they are retried", () => {
  const { breaker, fail } = breakerWithClock();
  for (let i = 0; i < 500; i++) {
    if (i < 100) breaker.applied("good");
    assert.equal(fail(i % 100), false);
  }
});

test("the breaker stays open if a few messages succeed, and gives up after its time", () => {
  const { clock, breaker, fail } = breakerWithClock();
  breaker.applied("good");
  for (let i = 1; i <= 30; i++) assert.equal(fail(i), i >= 5);
  breaker.applied("good");
  assert.deepEqual([fail(1), breaker.takesAll], [true, false]);
  clock.now = 60_000;
  assert.deepEqual([fail(1), breaker.takesAll], [false, true]);
});

test("a missing column in one type of message is waited out while other failures count", () => {
  const { breaker, fail } = breakerWithClock();
  for (let i = 1; i <= 12; i++) {
    breaker.applied("good");
    assert.equal(fail(i, "42703"), i >= 10);
  }
  assert.deepEqual([fail(99), breaker.takesAll], [false, false]);
  breaker.applied("12");
  assert.equal(breaker.takesAll, true);
});

test("a lone webhook uses up no attempts while another route fails on a missing table", async (t) => {
  const { pool, schema, quarantined } = await testInbox(t);
  const handler: MessageHandler = (_, { tx }) => tx.query("select from renamed");
  const routes = { queue: { handler }, hooks: { handler } };
  const consumer = defineConsumer({ name: "accounting", pool, schema, logger: keepLog().logger, routes });
  onTestEnd(t, consumer.close);
  for (const one of messages("queue").slice(0, 3)) await consumer.route("queue").process(one).catch(resultOf);
  for (let i = 0; i < 7; i++)
    assert.equal((await consumer.route("hooks").process(message("hook")).catch(resultOf)).outcome, "failed");
  assert.deepEqual(await quarantined(), []);
});

test("a good message that fails once after a run of bad ones is the next to be tried", async (t) => {
  const { pool, store, inboxWith } = await testInbox(t);
  const admin = createAdmin({ store });
  const calls: string[] = [];
  const run = runOf(t, inboxWith({}), (one, context) => {
    const isFirst = !calls.includes(one.id);
    calls.push(one.id);
    if (one.id !== "good" || isFirst) throw new Error("The template is broken.");
    return recordEffect(one, context);
  });
  await run.deliver(Array.from({ length: 300 }, (_, i) => message(`bad-${i}`)));
  await until(async () => (await admin.countWaiting({ code: "consumer-failing" })) === 300);
  await run.deliver([message("good")]);
  await until(async () => (await effectsInOrder(pool)).includes("good"));
  const between = calls.lastIndexOf("good") - calls.indexOf("good");
  assert.ok(between < 20, `${between} other messages were tried first`);
});
