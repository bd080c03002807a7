import assert from "node:assert/strict";
import test from "node:test";
import { defineConsumer, effectResults, refused, sent } from "../../src/index.ts";
import { gate } from "../support/wait.ts";
import { ann, partner, payloadKeys, sendingShop } from "./sending.ts";

const named = (id: string) => ({ ...partner, producer: "shop", id });

test("a history has each effect that ends, with its outcome and who ended it, and a resend takes only the sent", async (t) => {
  const { ask, relay, admin, receiver, kept, resend } = await sendingShop(t);
  await ask(
    { id: "a" },
    { id: "b" },
    { id: "c" },
    { id: "d", type: "wrong" },
    { id: "e" },
    { id: "f", lifetimeMs: 1 },
  );
  await ask({ change: "cancel", id: "b" });
  await admin.cancel(named("c"), ann);
  await admin.cancelMatching({ ...partner, type: "wrong" }, { ...ann, by: "bob" }, { atMost: 1 });
  receiver.answer = ({ id }) => (id === "e" ? refused("no") : sent());
  await relay();
  await admin.decideMany("discard", {}, { ...ann, expected: 1 });
  assert.deepEqual((await kept()).sort(), [
    "a sent",
    "b cancelled shop",
    "c cancelled ann",
    "d cancelled bob",
    "e discarded ann",
    "f expired",
  ]);
  assert.deepEqual((await admin.listHistory()).rows, []);
  assert.equal((await resend()).queued, 1);
});

for (const [how, options] of Object.entries({ "in bundles": {}, encrypted: { payloadKeys } }))
  test(`a resend is the same as the first sending, in each key's order, and is queued once: ${how}`, async (t) => {
    const { ask, relay, admin, arrived, kept, resend } = await sendingShop(t, options);
    await ask(
      ...Array.from({ length: 200 }, (_, n) => ({
        key: `depot-${n % 3}`,
        headers: { n: `${n}` },
        json: { n },
      })),
    );
    await relay();
    const byKey = () => arrived.splice(0).sort((a, b) => a.key!.localeCompare(b.key!));
    const [first, history] = [byKey(), await kept()];
    await assert.rejects(admin.resend(partner, ann, { atMost: 199 }), { code: "count-changed" });
    const preview = await admin.resend(partner, ann, { dryRun: true });
    assert.deepEqual([preview.matched, preview.queued], [200, 0]);
    assert.match(preview.warnings.join(" "), /after newer ones.*charging a card/);
    assert.equal((await resend()).queued, 200);
    const again = await resend();
    assert.deepEqual([again.queued, again.leftOut.waiting], [0, 200]);
    await relay();
    assert.deepEqual([byKey(), await kept()], [first, history]);
  });

test("a sent effect stays sent while its resend waits, is in hand, is in quarantine or is cancelled", async (t) => {
  const { ask, relay, admin, store, receiver, arrived, kept, resend } = await sendingShop(t);
  await ask({ id: "a", key: "k" });
  await relay();
  const results = () => effectResults(store, [named("a")]);
  const before = await results();
  async function staysSent(): Promise<void> {
    assert.deepEqual(await results(), before);
    assert.deepEqual(await ask({ change: "replace", id: "a", json: 1 }, { change: "cancel", id: "a" }), [
      "already-sent",
      "already-sent",
    ]);
    assert.deepEqual([await results(), await kept()], [before, ["a sent"]]);
    assert.equal((await resend()).leftOut.waiting, 1, "Only a person stops a resend.");
    assert.equal(await admin.cancel(named("a"), ann), "already-sent");
    assert.deepEqual(await results(), before);
  }
  await resend();
  await staysSent();
  await relay();
  assert.equal(arrived.length, 1);

  receiver.answer = () => refused("no");
  await resend().then(relay);
  assert.equal(await admin.countQuarantine(), 1);
  await staysSent();

  const [called, answered] = [gate(), gate()];
  receiver.answer = () => (called.open(), answered.opened.then(() => sent("again")));
  const relaying = resend().then(relay);
  await called.opened.then(staysSent).finally(answered.open);
  await relaying;
  assert.deepEqual([await results(), arrived.length], [before, 3]);
});

test("an erasure reaches the history, waits for a resend, and ends all later ones", async (t) => {
  const { ask, relay, admin, kept, resend } = await sendingShop(t, { payloadKeys });
  await ask({ id: "a", json: { to: "jane@example.com" } });
  await ask({ id: "b" }, {});
  await ask({ id: "c" });
  await relay();
  await resend();
  const eraseJane = () => admin.eraseMatching("shop", { text: "jane@example.com" }, ann, { atMost: 5 });
  const eraseOrder = () => admin.erase("shop", { tenant: "", producer: "web", id: "order-2" }, ann);
  assert.equal((await eraseJane()).isComplete, false);
  await assert.rejects(eraseOrder(), /2 effects of the message are not sent/);
  await relay();
  assert.equal((await eraseJane()).isComplete, true);
  assert.equal((await eraseOrder()).history, 2);
  const { queued, leftOut, warnings } = await resend();
  assert.deepEqual([queued, leftOut.erased, await kept()], [1, 3, ["c sent"]]);
  assert.doesNotMatch(warnings.join(), /erasure/);
});

test("a resend has its own time for retries, ends with the lifetime, and outlives the ids", async (t) => {
  const { ask, open, pool, arrived, resend } = await sendingShop(t);
  const { relay } = open({}, { retry: { maxElapsedMs: 3_600_000 } });
  await ask({ id: "a" }, { id: "b", lifetimeMs: 3_600_000 }, { id: "c" });
  await relay();
  await pool.query(
    "update inbox.attempt set at = at - interval '2 days'; update inbox.inbox_history set expires_at = expires_at - interval '2 days'",
  );
  assert.equal((await resend()).leftOut.expired, 1);
  await relay();
  assert.equal(arrived.length, 5);
  await pool.query("truncate inbox.effect, inbox.attempt");
  await ask({ id: "c", json: "another" });
  const { queued, leftOut } = await resend();
  assert.deepEqual(
    [queued, leftOut.reused, await ask({ change: "replace", id: "a" })],
    [1, 1, ["already-sent"]],
  );
  await relay();
  assert.deepEqual(
    arrived
      .slice(5)
      .map(({ id }) => id)
      .sort(),
    ["a", "c"],
  );
});

test("each consumer of a destination decides about its own history, whichever relay sends", async (t) => {
  const { ask, relay, open, kept, resend } = await sendingShop(t);
  const other = open({ name: "billing" }, { history: undefined });
  for (const [round, send] of [other.relay, relay].entries()) {
    await ask({ id: `shop-${round}` });
    await other.ask({ id: `billing-${round}` });
    await send();
  }
  await ask({ id: "later" });
  await open({}, { history: undefined }).relay();
  assert.deepEqual(await kept(), ["shop-0 sent", "shop-1 sent"]);
  assert.match((await resend()).warnings.join(), /turned off/);
  await assert.rejects(resend({ consumer: "billing" }), /has no history/);
});

test("a history follows its consumer's producer, and an erasure finds an effect in another consumer's history", async (t) => {
  const { ask, relay, open, admin, kept } = await sendingShop(t, { outbox: { producer: "billing" } });
  const billing = open({ name: "billing", outbox: { producer: "accounts" } }, { history: undefined });
  await ask({ id: "own" });
  await billing.ask({ id: "unclaimed", json: "jane" });
  await admin.cancel({ ...partner, producer: "accounts", id: "unclaimed" }, ann);
  await relay();
  await billing.ask({ id: "claimed" });
  await billing.relay();
  assert.deepEqual((await kept()).sort(), ["own sent", "unclaimed cancelled ann"]);
  await admin.eraseMatching("billing", { text: "jane" }, ann, { atMost: 1 });
  assert.deepEqual(await kept(), ["own sent"]);
});

test("an erasure of a named effect leaves another tenant's effect with that id", async (t) => {
  const { consumer, relay, admin } = await sendingShop(t);
  const order = (tenant: string) => ({ tenant, producer: "web", id: "1" });
  for (const tenant of "ab")
    await consumer.route("orders").process({ ...order(tenant), json: [{ id: "receipt" }] });
  await relay();
  await admin.erase("shop", order("a"), ann, { effects: [{ ...partner, id: "receipt" }] });
  assert.deepEqual(
    (await admin.listHistory(partner)).rows.map(({ tenant }) => tenant),
    ["b"],
  );
});

test("an erasure is not complete if it cannot tell whose an effect of a shared transaction is", async (t) => {
  const { options, closing, admin } = await sendingShop(t);
  const consumer = closing(
    defineConsumer({
      ...options,
      maxTransactionMs: 60_000,
      routes: {
        orders: {
          history: "1d",
          lanes: 1,
          transactions: "shared",
          handler: ({ id }, { outbox }) => void outbox.send({ destination: "partner", id, json: {} }),
        },
      },
      destinations: { partner: { history: "1d", deliver: () => sent() } },
    }),
  );
  await consumer
    .route("orders")
    .processBatch([..."abcdefgh"].map((id) => ({ producer: "web", id, key: id, json: {} })));
  await consumer.runDue({ timeLimitMs: 120_000 });
  const { isComplete, left } = await admin.eraseMatching("shop", { key: "f" }, ann, { atMost: 1 });
  assert.deepEqual(
    [isComplete, left.some(({ reason, id }) => reason === "doubtful" && id === "f")],
    [false, true],
  );
  const choice = { atMost: 1, effects: [{ ...partner, id: "f" }] };
  assert.equal((await admin.eraseMatching("shop", { key: "f" }, ann, choice)).isComplete, true);
});
