import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, retryIn, type MessageHandler } from "../../src/index.ts";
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
