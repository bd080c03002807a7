import assert from "node:assert/strict";
import { describe, test, type TestContext } from "node:test";
import {
  again,
  endedEffect,
  refused,
  sent,
  subscribe,
  type DestinationAnswer,
  type Message,
} from "../../src/index.ts";
import type { Effect } from "../../src/relay.ts";
import { until } from "../support/wait.ts";
import { billing } from "./later.ts";

const answers: Record<string, () => DestinationAnswer> = {
  fine: sent,
  refused: () => refused(new Error("No such account.")),
  "given-up": () => again(new Error("Try later."), { fault: "effect", ambiguous: false }),
  unclear: () => again(new Error("No answer."), { fault: "effect", ambiguous: true }),
};

async function payouts(t: TestContext) {
  const ends: Message[] = [];
  const tomorrow = () => again(new Error("Tomorrow."), { fault: "effect", afterMs: 86_400_000 });
  const deliver = ({ type }: Effect) => (answers[type!] ?? tomorrow)();
  const it = await billing(t, {
    routes: { unpaid: { validate: endedEffect, handler: (one: Message) => void ends.push(one) } },
    destinations: { bank: { deliver, failureRoute: "unpaid", retry: { maxAttempts: 2, delayMs: 10 } } },
  });
  const pay = (id: string, more = {}) =>
    it.send({
      destination: "bank",
      id,
      key: id,
      type: id,
      tenant: "acme",
      headers: { "x-pin": "4711" },
      ...more,
    });
  return { ...it, ends, payOut: pay, ended: (count: number) => until(() => ends.length >= count) };
}

describe("a failure route", { concurrency: 4 }, () => {
  test("it gets one message for each effect that is refused, given up or expired, without the effect's headers", async (t) => {
    const it = await payouts(t);
    const keys = new Map<string, unknown>();
    t.after(subscribe("effect-ended", ({ id, key }) => void keys.set(id, key)));
    for (const id of Object.keys(answers)) await it.payOut(id);
    await it.payOut("expired", { lifetimeMs: 0, key: undefined });
    await it.start(2);
    await it.ended(4);
    await until(async () => (await it.count("waiting where state <> 'quarantined'")) === 0);
    const end = (id: string, more = {}) => ({
      destination: "bank",
      id,
      key: id,
      outcome: "quarantined",
      mayHaveArrived: false,
      isResend: false,
      ...more,
    });
    assert.deepEqual(
      it.ends.map((one) => one.json() as { id: string }).sort((a, b) => a.id.localeCompare(b.id)),
      [
        end("expired", { outcome: "expired", key: null }),
        end("given-up"),
        end("refused"),
        end("unclear", { mayHaveArrived: true }),
      ],
    );
    const { tenant, type, headers } = it.ends.find(({ key }) => key === "refused")!;
    assert.deepEqual(
      [tenant, type, { ...headers }],
      ["acme", "effect-ended", { "content-type": "application/json" }],
    );
    assert.equal(keys.get("fine"), "fine");
  });

  test("an effect that is retried and refused again gets another message", async (t) => {
    const it = await payouts(t);
    await it.start();
    await it.payOut("refused");
    await it.ended(1);
    await it.retryAll();
    await it.ended(2);
    assert.equal(await it.count("quarantine"), 2);
  });

  test("while the database refuses the message, the outcome is not recorded either", async (t) => {
    const it = await payouts(t);
    await it.pool.query("alter table inbox.waiting add constraint no_ends check (source <> 'unpaid')");
    await it.start();
    await it.payOut("refused", { id: "17" });
    await until(() => it.logged.some((line) => line.includes("no_ends")));
    assert.equal(await it.count("quarantine"), 0);
    await it.pool.query("alter table inbox.waiting drop constraint no_ends");
    await it.ended(1);
    assert.deepEqual([await it.count("quarantine"), await it.count("message")], [1, 1]);
  });

  test("one scheduled call sends an effect, and handles its refusal", async (t) => {
    const it = await payouts(t);
    await it.payOut("refused");
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.equal(it.ends.length, 1);
  });

  test("an effect expires in time during a long wait for its retry", async (t) => {
    const it = await payouts(t);
    await it.payOut("patient", { lifetimeMs: 3_600_000 });
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.equal(await it.count("waiting where last_code is not null and due_at = expires_at"), 1);
  });

  test("effects expire while their destination is paused for them", async (t) => {
    const it = await payouts(t);
    for (let n = 0; n < 6; n++) await it.payOut(`down ${n}`, { lifetimeMs: 3_600_000 });
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    const paused = await it.pool.query(
      `update inbox.breaker set paused_until = now() + interval '1 hour', version = version + 1,
              state = jsonb_set(state, '{until}', '{"fresh": 0, "failed": 3600000}') where state ? 'beganAt'`,
    );
    assert.equal(paused.rowCount, 1);
    await it.pool.query("update inbox.waiting set expires_at = now(), due_at = now()");
    await it.consumer.runDue({ timeLimitMs: 60_000 });
    assert.equal(it.ends.length, 6);
  });

  test("its message waits for an earlier message with the effect's key", async (t) => {
    const it = await payouts(t);
    it.faults.set("1", "quarantine");
    await it.start();
    await it.pay("hook", "1", "k");
    await it.payOut("expired", { lifetimeMs: 0, key: "k", tenant: "" });
    await until(() => it.count("waiting where source = 'unpaid' and due_at = put_off_until"));
    assert.equal(it.ends.length, 0);
    it.faults.clear();
    await it.retryAll();
    await it.ended(1);
    assert.deepEqual(await it.bookings(), ["paid: 1"]);
  });
});
