import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import { explanationLines } from "../../../src/cli/output/explanation-lines.ts";
import { explain, type Explanation } from "../../../src/operate/explain.ts";
import { effectResults } from "../../../src/operate/effect-results.ts";
import { refused, sent } from "../../../src/relay/answer.ts";
import { takeLog } from "../../../src/store/logs/take-log.ts";
import { accept } from "../../../src/store/queue/accept.ts";
import { putOffMessage } from "../../../src/store/queue/put-off.ts";
import { openSlots } from "../../../src/store/queue/slots.ts";
import { take } from "../../../src/store/queue/take.ts";
import type { Store } from "../../../src/store/store.ts";
import { heartbeat } from "../../../src/store/workers/heartbeat.ts";
import { markSuspects } from "../../../src/store/workers/suspects.ts";
import { ann, consumer, entryId, put, storedMessage, testStore } from "../quarantine/support.ts";
import { bundle, inTransaction } from "../../outbox/support.ts";
import { effect, startRelay, until } from "../../relay/support.ts";
import { TestRoute } from "../../support/route.ts";

const name = { consumer, handlerVersion: "3" };

async function one(store: Store, id: string): Promise<Explanation> {
  const [explanation, ...others] = await explain(store, { id, consumer, producer: "shop" });
  assert.deepEqual(others, []);
  assert.ok(explanation);
  return explanation;
}

const shop = (id: string) => ({ producer: "shop", id, payload: `{"id":"${id}"}` });

test("of an applied message it says when, by which handler, and with which payload", async (t) => {
  const { store } = await testStore(t);
  const inbox = new TestRoute({ store, consumer, handlerVersion: "3" });
  await inbox.process(shop("m1"), () => undefined);
  const applied = await one(store, "m1");
  assert.deepEqual(
    [applied.state, applied.ledger?.handlerVersion, applied.ledger?.fingerprintMode, applied.attempts],
    ["applied", "3", "j", []],
  );
  assert.ok(applied.ledger!.processedAt! <= applied.at);
  assert.equal(applied.waitsFor, undefined);
});

test("of a failed message it lists each attempt, and an unknown one is unknown", async (t) => {
  const { store } = await testStore(t);
  const inbox = new TestRoute({ store, consumer });
  const failing = (): never => {
    throw new Error("no account");
  };
  await inbox.process(shop("m1"), failing);
  await inbox.process(shop("m1"), failing);
  const failed = await one(store, "m1");
  assert.equal(failed.state, "failed");
  assert.deepEqual(
    failed.attempts.map(({ outcome, code, error }) => [outcome, code, error]),
    Array(2).fill(["failed", "handler-failed", "no account"]),
  );
  assert.ok(failed.attempts[0]!.at <= failed.attempts[1]!.at);
  assert.equal((await one(store, "nobody")).state, "unknown");
  assert.deepEqual(await explain(store, { id: "nobody" }), []);
});

test("it follows a message through quarantine: open, discarded, deleted", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "m1");
  const id = await entryId(store, "m1");
  const open = await one(store, "m1");
  assert.deepEqual([open.state, open.openEntries], ["quarantined", [id]]);
  await admin.decide("discard", id, ann);
  const discarded = await one(store, "m1");
  assert.deepEqual([discarded.state, discarded.openEntries], ["discarded", []]);
  assert.equal(discarded.quarantined[0]?.why, ann.why);
  await admin.purge({ decidedBeforeMs: 0 }, ann);
  assert.equal((await one(store, "m1")).state, "discarded");
});

test("an applied message stays applied when another payload arrives with its id, and has an open entry", async (t) => {
  const { store } = await testStore(t);
  const inbox = new TestRoute({ store, consumer });
  await inbox.process(shop("m1"), () => undefined);
  await inbox.process({ ...shop("m1"), payload: "another" }, () => undefined);
  const both = await one(store, "m1");
  assert.deepEqual([both.state, both.openEntries.length], ["applied", 1]);
  assert.equal(both.quarantined[0]?.code, "payload-conflict");
});

test("it says what a message waits for: a worker, a slot, a time, its key, a decision", async (t) => {
  const { store, pool } = await testStore(t);
  await openSlots(store, [consumer]);
  await accept(store, name, 100, [storedMessage("free")]);
  const free = await one(store, "free");
  assert.deepEqual([free.state, free.waitsFor], ["ready", "worker"]);
  const waits = async (): Promise<string> =>
    explanationLines(await one(store, "free")).find((line) => line.startsWith("waits for")) ?? "";
  assert.match(await waits(), /no process of this consumer is running/);
  await heartbeat(store, { workerId: randomUUID(), queue: consumer, leaseMs: 60_000, careful: false });
  assert.match(await waits(), /a worker to take it/);

  const workerId = randomUUID();
  const request = { leaseMs: 60_000, maxSlots: 64, maxMessages: 100, maxBytes: 1e9, done: [] };
  await take(store, consumer, { ...request, workerId });
  const leased = await one(store, "free");
  assert.deepEqual([leased.waitsFor, leased.waiting?.workerId], ["slot", workerId]);
  await pool.query("update slot set leased_until = now() - interval '1 s' where leased_until is not null");
  const lost = await one(store, "free");
  assert.deepEqual([lost.waitsFor, lost.waiting?.leaseExpired], ["worker", true]);

  const keyed = (id: string) => storedMessage(id, { key: "account-7" });
  await put(store, "rejected", { key: "account-8", blocking: true });
  await putOffMessage(store, name, {
    message: keyed("head"),
    deferrals: 0,
    ...{ code: "handler-failed", error: "no account", counts: true, park: true },
    delayAfter: () => 3_600_000,
  });
  const tx = await store.begin(name, {
    ...{ isolation: "read committed", claimLockTimeoutMs: 100, workLockTimeoutMs: undefined },
    connectTimeoutMs: 5_000,
  });
  const behind = [keyed("second"), keyed("third"), storedMessage("fourth", { key: "account-8" })];
  await tx.claim(behind);
  assert.equal((await tx.parked(behind)).size, 3);
  await tx.storeBehind(behind);
  await tx.commit();
  const head = await one(store, "head");
  assert.deepEqual([head.state, head.waitsFor, head.attempts.length], ["scheduled", "schedule", 1]);
  const third = await one(store, "third");
  assert.deepEqual([third.state, third.waitsFor, third.waiting?.headId], ["behind", "key", "head"]);
  const fourth = await one(store, "fourth");
  assert.deepEqual(
    [fourth.waitsFor, fourth.waiting?.headEntry],
    ["decision", await entryId(store, "rejected")],
  );
});

test("it names the workers that ran a message alone, and says whether they are running", async (t) => {
  const { store, pool } = await testStore(t);
  const [alive, dead] = [randomUUID(), randomUUID()];
  const { digest } = storedMessage("m1");
  for (const workerId of [alive, dead]) {
    await heartbeat(store, { workerId, queue: consumer, leaseMs: 60_000, careful: false });
    await markSuspects(store, { workerId, queue: consumer, digests: [digest] });
  }
  await pool.query("update worker set lease_until = now() - interval '1 s' where id = $1", [dead]);
  const { suspectedBy } = await one(store, "m1");
  assert.deepEqual(
    suspectedBy.map(({ workerId, running }) => `${workerId} ${running}`).toSorted(),
    [`${alive} true`, `${dead} false`].toSorted(),
  );
});

test("an id alone finds the messages of all consumers and producers with this id", async (t) => {
  const { store } = await testStore(t);
  const inbox = (own: string) => new TestRoute({ store, consumer: own });
  await inbox("accounting").process(shop("m1"), () => undefined);
  await inbox("shipping").process(shop("m1"), () => undefined);
  await inbox("shipping").process({ ...shop("m1"), producer: "web", tenant: "t" }, () => undefined);
  const whose = async (more: object): Promise<string[]> =>
    (await explain(store, { id: "m1", ...more })).map(({ consumer: own, producer }) => `${own} ${producer}`);
  assert.deepEqual(await whose({}), ["accounting shop", "shipping shop", "shipping web"]);
  assert.deepEqual(await whose({ consumer: "shipping" }), ["shipping shop", "shipping web"]);
  assert.deepEqual(await whose({ producer: "shop" }), ["accounting shop", "shipping shop"]);
  assert.deepEqual(await whose({ tenant: "t" }), ["shipping web"]);
});

test("a record without an id of its own is applied once the stored offset of its log has passed it", async (t) => {
  const { store, pool } = await testStore(t);
  const ask = { cluster: undefined, incarnation: "topic-id", part: "3", begin: 0n, accept: [] };
  await takeLog(store, consumer, "kafka:shop/3", ask);
  await takeLog(store, consumer, "kafka:shop/13", { ...ask, part: "13" });
  await pool.query("update log_owner set applied = 41 where log = 'kafka:shop/3'");
  const passed = await one(store, "topic-id/3/41");
  assert.deepEqual(
    [passed.state, passed.log],
    ["applied", { log: "kafka:shop/3", applied: "41", passed: true }],
  );
  const coming = await one(store, "topic-id/3/42");
  assert.deepEqual([coming.state, coming.log?.passed], ["unknown", false]);
  for (const id of ["topic-id/4/1", "other-id/3/1", "topic-id/3/x", "topic-id/3/99999999999999999999"])
    assert.deepEqual([(await one(store, id)).state, (await one(store, id)).log], ["unknown", undefined], id);
  assert.deepEqual(
    (await explain(store, { id: "topic-id/3/7" })).map((found) => [
      found.consumer,
      found.producer,
      found.state,
    ]),
    [[consumer, "shop", "applied"]],
  );
  assert.deepEqual(await explain(store, { id: "topic-id/3/7", producer: "other" }), []);
});

test("it says what became of the effects that a message requested, also before a relay has taken them", async (t) => {
  const { store } = await testStore(t);
  const inbox = new TestRoute({ store, consumer });
  // So many effects to one destination are stored as one row until a relay comes.
  const results = await inbox.processBatch(
    Array.from({ length: 20 }, (_, i) => shop(`m${i}`)),
    ({ id }, { outbox }) => {
      outbox.send({ destination: "ledger", payload: id });
      outbox.send({ destination: "email", id: `receipt/${id}`, payload: id });
      if (id === "m7") outbox.send({ destination: "sms", id: "call m7", payload: id });
    },
  );
  assert.ok(results.every(({ outcome }) => outcome === "applied"));
  const before = (await one(store, "m7")).effects;
  assert.ok(before.length >= 3);
  assert.ok(before.every(({ state }) => state === "ready"));
  assert.equal((await explain(store, { id: "receipt/m7" }))[0]?.state, "ready");

  await startRelay(
    t,
    { store },
    {
      ledger: () => sent(),
      email: ({ id }: { readonly id: string }) => (id === "receipt/m7" ? refused("no such mailbox") : sent()),
    },
    { producer: consumer },
  );
  const explained = await until(
    () => one(store, "m7"),
    ({ effects }) => effects.filter(({ state }) => state === "ready").length === 1,
  );
  const lines = explanationLines(explained).filter((line) => line.startsWith("effect"));
  const about = (text: string): string => lines.find((line) => line.includes(text)) ?? "";
  assert.match(about('"ledger"'), /^effect +"[0-9a-f]{32}-0" to "ledger": sent/);
  assert.match(about('"receipt/m7"'), /to "email": quarantined.*: npx --no-install inbox quarantine show 1$/);
  assert.match(about('"call m7"'), /to "sms": ready/);
});

test("effects that are stored as one row are found, counted and listed like others, by their whole name", async (t) => {
  const test = await testStore(t);
  const { store, admin, pool } = test;
  const ids = ["plain", 'with "quotes" \\ and, commas'];
  const effects = ids.map((id) => effect(id, { key: "k" }));
  await inTransaction(pool, (client) => bundle(test, client, effects));
  for (const id of ids) {
    const state = async (producer: string): Promise<string> =>
      (await explain(store, { id, destination: "there", producer }))[0]!.state;
    assert.deepEqual([await state("orders"), await state("shop")], ["ready", "unknown"]);
    assert.equal((await explain(store, { id })).length, 1);
    const names = ["orders", "shop"].map((producer) => ({ destination: "there", producer, id }));
    const results = await effectResults(store, names);
    assert.deepEqual(
      results.map(({ outcome }) => outcome),
      ["waiting", "unknown"],
    );
    assert.equal(await admin.countWaiting({ messageId: id }), 1);
  }
  assert.equal(await admin.countWaiting({ state: "scheduled" }), 0);
  assert.equal((await admin.status())[0]!.ready, 2);
  assert.deepEqual(
    (await admin.listWaiting({ key: "k" })).map(({ messageId }) => messageId),
    ids,
  );
  assert.equal(await admin.countWaiting(), 2);
});

test("the effects of other messages in a shared transaction are not shown as a message's own", async (t) => {
  const { store } = await testStore(t);
  const inbox = new TestRoute({
    store,
    consumer,
    transactions: "shared",
    lanes: 1,
    maxTransactionMs: 60_000,
  });
  const messages = Array.from({ length: 40 }, (_, i) => shop(`m${i}`));
  await inbox.processBatch(messages, ({ id }, { outbox }) => {
    outbox.send({ destination: `mail-${id}`, json: {} });
    outbox.send({ destination: "invoices", id: `invoice-of-${id}`, json: {} });
  });
  const all = await Promise.all(messages.map(({ id }) => one(store, id)));
  const shared = all.find(({ effects }) => effects.length > 2)!;
  assert.deepEqual(
    shared.effects
      .filter(({ requestedBy }) => requestedBy === "message")
      .map(({ destination }) => destination),
    [`mail-${shared.id}`],
  );
  assert.ok(shared.effects.slice(1).every(({ destination }) => destination === "invoices"));
  const labels = explanationLines(shared).filter((line) => line.startsWith("effect"));
  assert.deepEqual(
    labels.map((line) => line.startsWith("effect of its transaction")),
    shared.effects.map((_, i) => i > 0),
  );
});
