import assert from "node:assert/strict";
import { test } from "node:test";
import { defineConsumer, doctor, postgres, quarantine } from "../../src/index.ts";
import { testOutbox as outboxOver } from "../support/outbox.ts";
import { again, refused, sent } from "../../src/relay/answer.ts";
import { doneCount, leftCount } from "../../src/store/quarantine/decision.ts";
import { queueStatus } from "../../src/store/queue/queue-status.ts";
import { testDesk } from "../cli/desk.ts";
import { desk } from "../console/desk.ts";
import { message, quietly, shop } from "../consumer/support.ts";
import { keysOf } from "../operate/rekey/support.ts";
import { inTransaction, testOutbox } from "../outbox/support.ts";
import { effect, startRelay, until } from "../relay/support.ts";
import { resultOf } from "../support/failed-call.ts";

const ann = { by: "ann", why: "asked" };
const routes = { orders: { handler: () => quarantine("no account") } };

test("the console names the payload key that it lacks", async (t) => {
  const { options, closing, pool } = await shop(t);
  await closing(defineConsumer({ ...options, routes, payloadKeys: keysOf("old") }))
    .route("orders")
    .process(message("1"));
  for (const store of [postgres(pool), postgres(pool, { payloadKeys: keysOf("new") })]) {
    const { status, text } = await desk({ store }, { redact: [] }).get("/entry/1");
    assert.equal(status, 503);
    assert.match(text, /lacks a payload key[^]*key &\S+;old&/);
  }
});

test("an interrupted purge or cancellation is listed with what it has left", async (t) => {
  const { options, closing, admin, pool } = await shop(t);
  await closing(defineConsumer({ ...options, routes }))
    .route("orders")
    .process(message("1"));
  await admin.decideMany("discard", {}, { ...ann, expected: 1 });
  await pool.query("update inbox.quarantine set decided_at = now() - interval '9 days'");
  for (const signal of [AbortSignal.abort(), undefined])
    await admin.purge({ decidedBeforeMs: 86_400_000 }, ann, signal);
  const purges = await admin.decisions(2);
  assert.deepEqual(
    purges.map((one) => [doneCount(one), leftCount(one), one.finishedAt !== undefined]),
    [
      [1, 0, true],
      [0, 1, false],
    ],
  );
  const subject = { matched: 9, cancelled: 3, "already-sent": 1 };
  assert.equal(leftCount({ ...purges[0]!, kind: "cancel", subject }), 5);
});

test("a consumer without its payload key says so at its start, and what it could not store has a trace", async (t) => {
  const { options, closing, store, admin } = await shop(t);
  const errors: string[] = [];
  const logger = { debug() {}, info() {}, warn() {}, error: (text: string) => void errors.push(text) };
  const payloadKeys = { current: () => assert.fail("no variable"), byId: () => undefined };
  const consumer = closing(
    defineConsumer({
      ...options,
      logger,
      payloadKeys,
      routes: {
        orders: { handler: ({ id }, { outbox }) => void outbox.send({ destination: "mail", id, json: {} }) },
      },
      destinations: { mail: { deliver: async () => sent() } },
    }),
  );
  await consumer.start(quietly);
  await until(() => errors.some((text) => text.includes("has started without its payload key")));
  assert.equal((await consumer.route("orders").process(message("1")).catch(resultOf)).settle, "retry");
  const finding = (await doctor(store)).find(({ code }) => code === "payload-key-missing");
  assert.match(finding!.problem, /the current key for "shop" \(1 message not stored\)/);
  const [explained] = await admin.explain({ id: "1" });
  assert.deepEqual([explained!.state, explained!.attempts[0]!.code], ["failed", "payload-key-missing"]);
});

test("the console does not say that a destination is sending while its attempts fail", async (t) => {
  const place = await testOutbox(t);
  await startRelay(t, place, { there: { deliver: async () => again("busy", { afterMs: 3_600_000 }) } });
  await place.commit((client) => place.outbox.send(client, effect("mail")));
  const { text } = await until(
    () => desk(place).get("/"),
    (page) => page.text.includes("Last attempt failed"),
  );
  assert.doesNotMatch(text, /Sending/);
});

test("the console does not take a delayed effect for a failed one", async (t) => {
  const place = await testOutbox(t);
  await startRelay(t, place, { there: { deliver: async () => refused("no such mailbox") } });
  await place.commit(async (client) => {
    await place.outbox.send(client, { ...effect("reminder"), delayMs: 3_600_000 });
    await place.outbox.send(client, effect("mail"));
  });
  await until(async () => (await queueStatus(place.store)).some(({ error }) => error !== undefined));
  const { text } = await desk(place).get("/");
  assert.match(text, /Sending/);
  assert.doesNotMatch(text, /Last attempt failed/);
});

test("the doctor's advice ends a backoff whose cause is gone", async (t) => {
  const { store, pool, inbox } = await testDesk(t);
  let isBroken = true;
  const deliver = async () => (isBroken ? again("busy") : sent());
  const retry = { delayMs: 3_600_000, maxDelayMs: 3_600_000, idempotencyWindowMs: 0 };
  const failing = async () =>
    (await doctor(store, { stuckAfterMs: 0 })).find(({ code }) => code === "keeps-failing");
  await startRelay(t, { store }, { there: { deliver, retry } }, { producer: "shop" });
  await inTransaction(pool, (tx) => outboxOver({ store, producer: "shop" }).send(tx, effect("mail")));
  const { fix, commands } = (await until(failing))!;
  assert.match(fix, /add --retry-now to inbox waiting/);
  isBroken = false;
  const waiting = /inbox (waiting .*) --schema/.exec(commands.join("\n"))![1]!;
  assert.equal((await inbox(...waiting.split(" "), "--retry-now")).code, 0);
  await until(async () => (await pool.query("select from waiting")).rowCount === 0);
  assert.equal(await failing(), undefined);
});
