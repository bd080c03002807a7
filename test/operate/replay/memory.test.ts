import assert from "node:assert/strict";
import test, { type TestContext } from "node:test";
import { codeOf } from "../../../src/errors.ts";
import { createAdmin, quarantine, type MessageHandler } from "../../../src/index.ts";
import { rejectMessage } from "../../../src/message/reject-message.ts";
import { compareSuccessor, type ReplayPolicy } from "../../../src/replay.ts";
import { rotate } from "../../../src/retention.ts";
import { moveHorizon } from "../../support/horizon.ts";
import { until } from "../../support/wait.ts";
import { effects, lineOf, messageOf, testReplay, why, type Payment } from "./support.ts";
import { type TestRoute } from "../../support/route.ts";

const [good, fraud, typo] = [
  { id: "good", account: "a", amount: 5 },
  { id: "fraud", account: "b", amount: 7_000 },
  { id: "typo", account: "c", amount: 120_000 },
];
const history = [good, fraud, typo];
const rebuild = { kind: "rebuild", of: "accounting", consumer: "view" } as const;
const careful: MessageHandler = (one) =>
  (one.json() as Payment).amount > 1_000 ? quarantine("too much") : [];

async function shop(t: TestContext) {
  const made = await testReplay(t);
  const admin = createAdmin({ store: made.store });
  const amounts: number[] = [];
  const handler: MessageHandler = (one) => void amounts.push((one.json() as Payment).amount);
  const entryOf = async (messageId: string) => (await admin.listQuarantine({ messageId }))[0]!.id;
  return {
    ...made,
    admin,
    amounts,
    handler,
    entryOf,
    purge: () => admin.purge({ decidedBeforeMs: 0 }, why),
    drain: () => made.inbox.work(careful, { untilDrained: true }).finished,
    run: (policy: ReplayPolicy, lines: readonly Payment[]) =>
      made.replay({ policy, source: made.lines("log.ndjson", lines), handler }).finished,
    /** What the cleanup does once the retention is over. */
    async age(consumer: string) {
      await made.pool.query("select pg_sleep(0.01)");
      await moveHorizon(made.store, consumer);
      await made.pool.query("delete from message where consumer = $1", [consumer]);
    },
    async decide() {
      await made.inbox.processBatch(history.map(messageOf), careful);
      await admin.decide("discard", await entryOf("fraud"), why);
      await admin.repair(await entryOf("typo"), { payload: lineOf({ ...typo, amount: 12 }) }, why);
      await made.inbox.work(careful, { untilDrained: true }).finished;
    },
  };
}

test("decisions hold in a rebuild after their entries are purged and their ids deleted", async (t) => {
  const { decide, purge, age, run, amounts, column } = await shop(t);
  await decide();
  assert.equal(await purge(), 2);
  await age("accounting");
  const { counts } = await run(rebuild, history);
  assert.deepEqual([amounts, counts.skipped.stored, counts.rejected], [[5], 1, 1]);
  const kept = (await column<string>("select d::text from decided_entry d")).join();
  assert.doesNotMatch(kept, /fraud|typo|too much|shop/);
});

test("a correction leaves out a repaired message after the purge", async (t) => {
  const { decide, purge, run, amounts } = await shop(t);
  await decide();
  await purge();
  await run({ kind: "compensate", of: "accounting", migration: "fees" }, history);
  assert.deepEqual(amounts, [5]);
});

test("a successor that has applied purged decisions differs from its consumer", async (t) => {
  const { decide, purge, age, inboxWith, handler, store } = await shop(t);
  await decide();
  await purge();
  await age("accounting");
  await inboxWith({ consumer: "view" }).processBatch(history.map(messageOf), handler);
  assert.equal((await compareSuccessor(store, { consumer: "accounting", successor: "view" })).overruled, 2);
});

test("a replay is refused if an earlier release has purged, and warns if doubts are allowed", async (t) => {
  const { decide, purge, pool, lines, plan } = await shop(t);
  const warnings: string[] = [];
  const source = lines("log.ndjson", history);
  const planned = (allowDoubts = false) =>
    plan({ policy: rebuild, source, allowDoubts, onWarning: (text) => warnings.push(text) });
  await decide();
  await purge();
  await planned();
  assert.equal(warnings.length, 0);
  await pool.query(
    "insert into decision (kind, decided_by, reason, subject) values ('purge', 'ann', 'old', '{}')",
  );
  await assert.rejects(planned(), { code: "replay-refused", message: /before 0\.4\.0 purged quarantine/ });
  await planned(true);
  assert.match(warnings.join(), /before 0\.4\.0 purged quarantine/);
});

test("a rebuild is refused for a message that may have been discarded while its id could not be read, also after the purge", async (t) => {
  const { inbox, admin, purge, run, amounts } = await shop(t);
  for (const one of [good, fraud])
    await inbox.process(
      rejectMessage({ code: "no-identity", text: "none", bytes: Buffer.from(lineOf(one)) }),
      careful,
    );
  await admin.decideMany("discard", {}, { ...why, expected: 2 });
  await inbox.process(messageOf(good), careful);
  await purge();
  await assert.rejects(run(rebuild, [good, fraud]), {
    code: "replay-refused",
    message: /from them: "fraud"\./,
  });
  await run(rebuild, [good]);
  assert.deepEqual(amounts, [5]);
});

const policies = {
  view: rebuild,
  "balances@1": { kind: "projection", name: "balances", version: 1 },
  "accounting#fees": { kind: "compensate", of: "accounting", migration: "fees" },
} as const;

for (const [name, policy] of Object.entries(policies))
  test(`a ${policy.kind} that runs again after its ids are deleted takes only what is new`, async (t) => {
    const { inbox, run, age, amounts, lines, plan } = await shop(t);
    await inbox.processBatch(history.map(messageOf), () => []);
    await run(policy, [good, fraud]);
    await age(name);
    const planned = await plan({ policy, source: lines("log.ndjson", history) });
    assert.deepEqual([planned.wouldRun, planned.applied], [1, { unknown: 2 }]);
    const { counts } = await run(policy, history);
    assert.deepEqual([amounts.toSorted((a, b) => a - b), counts.duplicates], [[5, 7_000, 120_000], 2]);
  });

test("a finished correction does not hold up a rotation, and is not applied again after it", async (t) => {
  const { inbox, run, amounts, store, pool, column } = await shop(t);
  await inbox.processBatch(history.map(messageOf), () => []);
  await run(policies["accounting#fees"], [good]);
  await rotate(store);
  await pool.query("update retention_guard set closed_at = now() - interval '31 days'");
  await pool.query("update source set since = now() - interval '40 days' where consumer = 'accounting'");
  const { ended, waitsFor } = await rotate(store);
  assert.deepEqual([ended, waitsFor, await column("select digest from ledger")], ["rotated", [], []]);
  await run(policies["accounting#fees"], [good]);
  assert.deepEqual(amounts, [5]);
});

test("a message without a time is late if the live consumer of the replay's name may have applied it", async (t) => {
  const { inbox, inboxWith, run, age, amounts, handler, admin } = await shop(t);
  await run(rebuild, [good]);
  await inboxWith({ consumer: "view" }).process(messageOf(fraud), handler);
  await age("view");
  await inbox.process(messageOf(typo), () => []);
  for (const late of [1, 0]) assert.equal((await run(rebuild, history)).counts.late, late);
  assert.deepEqual(amounts, [5, 7_000, 120_000], "the original got the last one after the deletion");
  assert.deepEqual(
    (await admin.listQuarantine()).map(({ messageId, code }) => [messageId, code]),
    [["fraud", "late"]],
  );
});

test("a repaired message that is retried as late still needs a decision", async (t) => {
  const { decide, inboxWith, run, age, amounts, handler, admin, lines, plan } = await shop(t);
  await decide();
  await run(rebuild, [good]);
  const live = inboxWith({ consumer: "view" });
  await live.process(messageOf({ id: "live", account: "d", amount: 1 }), handler);
  await age("accounting");
  await age("view");
  assert.equal((await plan({ policy: rebuild, source: lines("log.ndjson", history) })).late, 1);
  assert.equal((await run(rebuild, history)).counts.late, 1);
  const entry = async () => (await admin.listQuarantine({ consumer: "view" }))[0]!.id;
  await admin.decide("apply", await entry(), why);
  await live.work(handler, { untilDrained: true }).finished;
  assert.deepEqual(amounts, [5, 1]);
  await admin.repair(await entry(), { payload: lineOf({ ...typo, amount: 12 }) }, why);
  await live.work(handler, { untilDrained: true }).finished;
  assert.deepEqual(amounts, [5, 1, 12]);
});

test("a replay of an earlier release whose ids are deleted is not applied again", async (t) => {
  const { run, age, amounts, pool } = await shop(t);
  await run(rebuild, [good]);
  await pool.query("delete from replayed; delete from replay_memory");
  await age("view");
  assert.deepEqual([(await run(rebuild, [good])).counts.late, amounts], [1, [5]]);
});

for (const isPurged of [false, true])
  test(`a repaired conflict that comes again cannot be applied again${isPurged ? ", after a purge" : ""}`, async (t) => {
    const { inbox, inboxWith, admin, entryOf, drain, purge } = await shop(t);
    const conflict = messageOf({ ...fraud, amount: 500 });
    for (const one of [messageOf(fraud), conflict]) await inbox.process(one, careful);
    const [second, first] = await admin.listQuarantine();
    await admin.decide("discard", first!.id, why);
    await admin.repair(second!.id, { id: "other" }, why);
    await drain();
    if (isPurged) await purge();
    await inbox.process(conflict, careful);
    const copy = await entryOf("fraud");
    assert.match((await admin.show(copy))!.error, /someone has repaired/);
    assert.equal(await admin.countQuarantine({}, "retry"), 0);
    assert.equal(await admin.decide("retry", copy, why).catch(codeOf), "already-applied");
    assert.equal(await admin.repair(copy, { id: "third" }, why).catch(codeOf), "already-applied");

    await inboxWith({ fingerprint: { by: "bytes" } }).process(conflict, careful);
    assert.equal(
      await admin.repair(await entryOf("fraud"), { id: "third" }, why).catch(codeOf),
      "already-applied",
    );
    await inbox.process(messageOf({ ...fraud, amount: 501 }), careful);
    await admin.repair(await entryOf("fraud"), { id: "third" }, why);
  });

test("a conflict can be repaired again if its first repair was discarded", async (t) => {
  const { inbox, admin, entryOf, drain } = await shop(t);
  const conflict = messageOf({ ...good, amount: 5_000 });
  for (const one of [messageOf(good), conflict]) await inbox.process(one, careful);
  await admin.repair(await entryOf("good"), { id: "other" }, why);
  await drain();
  await admin.decide("discard", await entryOf("other"), why);
  await inbox.process(conflict, careful);
  await admin.repair(await entryOf("good"), { id: "third" }, why);
  assert.equal(await admin.countWaiting(), 1);
});

const renamed = { consumer: "billing", formerConsumer: "accounting" };
const withOldConsumer =
  (old: TestRoute, handler: MessageHandler): MessageHandler =>
  async (message, context) => {
    const { outcome } = await old.processInTransaction(context.tx, message, () => undefined);
    if (outcome === "applied") return handler(message, context);
  };

test("a renamed consumer does not request an effect of its former name again, also after the recipe is removed", async (t) => {
  const { inbox, inboxWith, pool, column } = await shop(t);
  const refund: MessageHandler = (_, { outbox }) =>
    void outbox.send({ destination: "bank", id: "refund/17", json: {} });
  await inbox.process(messageOf(good), refund);
  await inboxWith(renamed).process(messageOf(fraud), withOldConsumer(inbox, refund));
  await until(async () => (await column("select 1 from former_name")).length === 1);
  await inboxWith({ consumer: "billing" }).process(messageOf(typo), refund);
  assert.equal(await effects(pool), 1);
  await inboxWith({ consumer: "stock" }).process(messageOf(typo), refund);
  assert.equal(await effects(pool), 2, "another consumer has its own effects");
});

test("the decisions of a former name hold in replays of the new name", async (t) => {
  const { decide, inbox, inboxWith, column, run, amounts } = await shop(t);
  await decide();
  const next = { id: "next", account: "d", amount: 1 };
  const billing = inboxWith(renamed);
  for (const one of [next, ...history])
    await billing.process(
      messageOf(one),
      withOldConsumer(inbox, () => []),
    );
  await until(async () => (await column("select 1 from former_name")).length === 1);
  await run({ ...rebuild, of: "billing" }, history);
  await run({ kind: "compensate", of: "billing", migration: "fees" }, history);
  assert.deepEqual(amounts, [5, 5]);
  await run({ kind: "compensate", of: "accounting", migration: "fees" }, history);
  assert.deepEqual(amounts, [5, 5], "a migration corrects a message under one of the names");
});

test("a handler that marks its message as done for another consumer takes over neither its effects nor its decisions", async (t) => {
  const { decide, inbox, inboxWith, pool, run, amounts } = await shop(t);
  await decide();
  const note = (json: object) => ({ destination: "crm", id: "customer-1", json });
  await inbox.process(messageOf({ ...good, id: "first" }), (_, { outbox }) => void outbox.send(note({})));
  const billing = inboxWith({ consumer: "billing" });
  const { outcome } = await billing.process(
    messageOf({ ...good, id: "next" }),
    async (one, { tx, outbox }) => {
      await inbox.processInTransaction(tx, one, () => undefined);
      outbox.send(note({ paid: true }));
    },
  );
  assert.deepEqual([outcome, await effects(pool)], ["applied", 2]);
  await billing.process(messageOf(fraud), () => []);
  await run({ ...rebuild, of: "billing" }, [fraud]);
  assert.deepEqual(amounts, [7_000]);
});

test("a replay with the options of a renamed consumer is no rename", async (t) => {
  const { replay, lines, handler, column } = await shop(t);
  const changes = { formerConsumer: "bookkeeping" };
  await replay({ policy: rebuild, source: lines("log.ndjson", [good]), handler, changes }).finished;
  assert.deepEqual(await column("select former from former_name"), []);
});
