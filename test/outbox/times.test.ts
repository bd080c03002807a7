import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createAdmin,
  createMessage,
  defineConsumer,
  retryIn,
  sent,
  type MessageHandler,
} from "../../src/index.ts";
import { testOutbox as outboxOver } from "../support/outbox.ts";
import { again } from "../../src/relay/answer.ts";
import { message, testInbox } from "../inbox/support.ts";
import { onTestEnd } from "../support/cleanup.ts";
import { until } from "../support/wait.ts";
import { inTransaction, testOutbox } from "./support.ts";

const mail = { destination: "mail", id: "r", json: {} };

test("a delay or a lifetime that has passed ends now", async (t) => {
  const { outbox, commit, pool } = await testOutbox(t);
  await commit(async (tx) => {
    await outbox.send(tx, { ...mail, id: "overdue", delayMs: -3_600_000 });
    await outbox.send(tx, { ...mail, id: "too late", lifetimeMs: -1 });
    await outbox.send(tx, { ...mail, id: "moved", delayMs: 3_600_000 });
    assert.equal(await outbox.replace(tx, { ...mail, id: "moved", delayMs: -0.5 }), "replaced");
  });
  const { rows } = await pool.query(
    "select coalesce(due_at <= now(), true) as due, expires_at <= now() as expired from waiting order by position",
  );
  assert.deepEqual(
    rows,
    [null, true, null].map((expired) => ({ due: true, expired })),
  );
});

test("retrying everything now ends a retryIn, but not the delay of an effect", async (t) => {
  const { inbox, store } = await testInbox(t);
  const admin = createAdmin({ store });
  await inbox.process(
    message("invoice"),
    (_, { outbox }) => void outbox.send({ ...mail, delayMs: 3_600_000 }),
  );
  await inbox.accept([message("put off")]);
  let calls = 0;
  const worker = inbox.work(() => (calls++ === 0 ? retryIn(3_600_000) : []));
  onTestEnd(t, async () => void (await worker.stop()));
  await until(async () => (await admin.countWaiting({ code: "handler-deferred" })) === 1);
  assert.equal(await admin.retryNow({}), 1);
  await until(() => calls === 2);
  assert.equal(await admin.countWaiting({ destination: "mail", state: "scheduled" }), 1);
});

test("a destination may ask to wait until a time that has passed", () => {
  const { pauseMs, afterMs } = again("busy", { pauseMs: -1_000, afterMs: -1 });
  assert.deepEqual([pauseMs, afterMs], [undefined, undefined]);
});

test("an effect that expires before it is due is refused", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const never = { ...mail, delayMs: 3_000, lifetimeMs: 2_000 };
  const send: MessageHandler = (_, { outbox }) => void outbox.send(never);
  const replace: MessageHandler = (_, { outbox }) => outbox.replace(never);
  for (const [id, handler] of Object.entries({ send, replace })) {
    const { error } = await inbox.process(message(id), handler);
    assert.match(error!.message, /due after 3000 ms, but expires after 2000 ms/);
  }
  await assert.rejects(
    inTransaction(pool, (tx) => outboxOver({ store, producer: "api" }).send(tx, never)),
    { code: "invalid-effect", message: /due after 3000 ms, but expires after 2000 ms/ },
  );
});

const dayMs = 86_400_000;
const yearMs = 365.25 * dayMs;
const fromNow = (ms: number): Date => new Date(Date.now() + ms);

test("notBefore delays an effect and dates it, through every call of both outboxes", async (t) => {
  const { inbox, store, pool } = await testInbox(t);
  const notBefore = fromNow(3 * dayMs);
  const outbox = outboxOver({ store, producer: "api" });
  await inTransaction(pool, async (tx) => {
    await outbox.send(tx, { ...mail, id: "sent", notBefore });
    await outbox.sendAll(tx, [
      { ...mail, id: "one of many", notBefore },
      { ...mail, id: "replaced" },
    ]);
    await outbox.replace(tx, { ...mail, id: "replaced", notBefore });
  });
  await inbox.process(message("invoice"), async (_, { outbox }) => {
    outbox.send({ ...mail, id: "sent by a handler", notBefore });
    outbox.send({ ...mail, id: "replaced by a handler" });
    await outbox.replace({ ...mail, id: "replaced by a handler", notBefore });
  });
  const { rows } = await pool.query(
    "select due_at between $1 and $1::timestamptz + '1 minute' as due, message_time as time from waiting",
    [notBefore],
  );
  assert.deepEqual(rows, Array(5).fill({ due: true, time: notBefore.toISOString() }));
});

test("a date in the past means now, and does not date the effect back", async (t) => {
  const { outbox, commit, pool } = await testOutbox(t);
  await commit((tx) => outbox.send(tx, { ...mail, notBefore: fromNow(-29 * yearMs) }));
  const { rows } = await pool.query(
    "select state, message_time::timestamptz > now() - interval '1 hour' as recent from waiting",
  );
  assert.deepEqual(rows, [{ state: "ready", recent: true }]);
});

test("a wrong unit, an invalid date and both fields together are refused", async (t) => {
  const { outbox, commit, waiting } = await testOutbox(t);
  const seconds = Math.floor(Date.now() / 1_000);
  const refused: [object, RegExp][] = [
    [{ delayMs: seconds - Date.now() }, /at most 30 years either way/],
    [{ delayMs: Date.now() }, /Give a date as notBefore/],
    [{ delayMs: fromNow(dayMs) }, /Give a date as notBefore/],
    [{ notBefore: new Date(seconds) }, /within 30 years of now, not 1970/],
    [{ notBefore: fromNow(30.1 * yearMs) }, /within 30 years of now/],
    [{ notBefore: new Date("soon") }, /notBefore must be a valid Date/],
    [{ notBefore: Date.now() }, /notBefore must be a valid Date/],
    [{ notBefore: fromNow(dayMs).toISOString() }, /notBefore must be a valid Date/],
    [{ notBefore: fromNow(dayMs), delayMs: 0 }, /either delayMs or notBefore/],
    [{ notBefore: fromNow(2 * dayMs), lifetimeMs: dayMs }, /but expires after 86400000 ms/],
    [{ not_before: fromNow(dayMs) }, /Did you mean notBefore/],
  ];
  for (const [fields, text] of refused)
    await assert.rejects(
      commit((tx) => outbox.send(tx, { ...mail, ...fields })),
      { code: "invalid-effect", message: text },
    );
  await commit((tx) =>
    outbox.sendAll(tx, [
      { ...mail, id: "date", notBefore: fromNow(29.9 * yearMs), lifetimeMs: 40 * yearMs },
      { ...mail, id: "delay", delayMs: -29.9 * yearMs, notBefore: undefined },
    ]),
  );
  assert.deepEqual(await waiting(), ["date", "delay"]);
});

test("a message with a delay is refused on every way in from code", async (t) => {
  const { pool, schema } = await testOutbox(t);
  await using consumer = defineConsumer({
    name: "billing",
    pool,
    schema,
    routes: { remind: { handler: () => [] } },
    destinations: { mail: { deliver: () => sent() } },
  });
  const route = consumer.route("remind");
  for (const delay of [{ delayMs: 1_000 }, { notBefore: fromNow(dayMs) }]) {
    const given = { producer: "shop", id: "17", payload: "{}", ...delay };
    const ways = [
      () => route.accept(given),
      () => route.process(given),
      () => route.processBatch([given]),
      () => route.dryRun(given),
      () => inTransaction(pool, (tx) => route.acceptInTransaction(tx, given)),
      () => inTransaction(pool, (tx) => route.processInTransaction(tx, given, () => [])),
      async () => route.accept(createMessage(given)),
    ];
    for (const way of ways)
      await assert.rejects(way, { code: "invalid-option", message: /route destination/ });
  }
  assert.deepEqual((await pool.query("select from message")).rows, []);
});
