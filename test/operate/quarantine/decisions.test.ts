import assert from "node:assert/strict";
import { test } from "node:test";
import { z } from "zod";
import { createAdmin } from "../../../src/operate/admin.ts";
import { ann, codeOf, consumer, entryId, put, testStore } from "./support.ts";
import { hiding } from "../../support/hiding.ts";

test("a decision needs who decides, and why", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "m1");
  const id = await entryId(store, "m1");
  for (const decider of [
    { by: "", why: "because" },
    { by: "ann", why: "  \n" },
    { by: "ann", why: undefined as unknown as string },
  ]) {
    const many = admin.decideMany("discard", {}, { ...decider, expected: 1 });
    for (const call of [
      admin.decide("retry", id, decider),
      admin.repair(id, { payload: "[]" }, decider),
      admin.purge({ decidedBeforeMs: 0 }, decider),
      many,
    ])
      assert.equal(await codeOf(call), "decision-needs");
  }
  assert.equal(await admin.countQuarantine(), 1);
  assert.deepEqual(await admin.decisions(), []);
});

test("a retried message waits to be processed, and its entry says who decided, when and why", async (t) => {
  const { store, admin } = await testStore(t);
  await put(store, "m1", { key: "k" });
  const id = await entryId(store, "m1");
  const decision = await admin.decide("retry", id, { by: " ann ", why: "fixed" });
  assert.equal(await admin.countQuarantine(), 0);
  const [explained] = await admin.explain({ consumer, producer: "shop", id: "m1" });
  const [row] = explained!.quarantined;
  assert.deepEqual(
    [row!.status, row!.decisionId, row!.decision, row!.decidedBy, row!.why],
    ["retried", decision, "retry", "ann", "fixed"],
  );
  assert.deepEqual(
    (await admin.listWaiting()).map(({ messageId, state }) => [messageId, state]),
    [["m1", "ready"]],
  );
  await assert.rejects(admin.decide("discard", id, ann), {
    code: "already-decided",
    message: /retried.*"ann"/,
  });
});

test("ids that do not exist, and texts that PostgreSQL cannot hold, are answered like any other", async (t) => {
  const { admin } = await testStore(t);
  for (const id of ["", "x", "-1", "1e3", "999", "99999999999999999999", "\0", "1; drop table waiting"]) {
    assert.equal(await admin.show(id), undefined);
    assert.equal(await codeOf(admin.decide("retry", id, ann)), "entry-missing");
    assert.equal(await codeOf(admin.repair(id, { payload: "x" }, ann)), "entry-missing");
    assert.deepEqual(await admin.listQuarantine({ after: id === "" ? "x" : id, text: "\0\ud800" }), []);
    assert.deepEqual(await admin.listWaiting({ after: id === "" ? "x" : id, key: "\0" }), []);
  }
  const none = await admin.decideMany("discard", { destination: "\0" }, { ...ann, expected: 0 });
  assert.notEqual(none.finishedAt, undefined);
  assert.equal(await codeOf(admin.listQuarantine({ consumer: "a", destination: "b" })), "invalid-option");
});

test("a repair keeps the payload that arrived, and shows what changed", async (t) => {
  const { store } = await testStore(t);
  const admin = createAdmin({ store: hiding(store, { redact: ["/card"] }) });
  await put(store, "m1", { payload: '{"amount":"12","card":"4111"}' });
  const id = await entryId(store, "m1");
  await admin.repair(id, { payload: '{"amount":12,"card":"4222"}' }, ann);
  const shown = await admin.show(id);
  assert.equal(shown?.status, "repaired");
  assert.deepEqual(shown.body?.payload, {
    kind: "text",
    text: '{"amount":"12","card":"***:/card"}',
    bytes: 29,
  });
  assert.match(shown.repaired?.diff ?? "", /^-  "amount": "12",$/m);
  assert.match(shown.repaired?.diff ?? "", /^\+  "amount": 12,$/m);
  assert.match(shown.repaired?.diff ?? "", /Redacted parts are not compared/);
  assert.doesNotMatch(JSON.stringify(shown), /4111|4222/);
  const entry = await admin.entry(id);
  assert.equal(Buffer.from(entry!.repairedBody!.payload!).toString(), '{"amount":12,"card":"4222"}');
});

test("a repair that changes nothing, or does not match the schema, is refused, and the entry stays open", async (t) => {
  const { store } = await testStore(t);
  const admin = createAdmin({ store, payloadSchema: z.object({ amount: z.number() }) });
  await put(store, "m1", { payload: '{"amount":"12"}' });
  const id = await entryId(store, "m1");
  await assert.rejects(admin.repair(id, { payload: '{"amount":"12"}' }, ann), {
    code: "decision-needs",
    message: /changes nothing/,
  });
  await assert.rejects(admin.repair(id, { payload: '{"amount":"13"}' }, ann), {
    code: "invalid-payload",
    message: /amount/,
  });
  assert.equal(await codeOf(admin.repair(id, { payload: "no json" }, ann)), "malformed");
  assert.equal(await codeOf(admin.repair(id, { id: "\ud800" }, ann)), "decision-needs");
  assert.equal(await admin.countQuarantine(), 1);
  await admin.repair(id, { payload: '{"amount":13}' }, ann);
  assert.equal(await admin.countQuarantine(), 0);
});

test("a message without an id is repaired by giving what it lacks, and keeps the parts that could be read", async (t) => {
  const { store, admin } = await testStore(t);
  const rawIdentity = { producer: "shop", tenant: "t", id: 7 };
  await put(store, "", { named: false, code: "no-identity", payload: '{"total":1}', rawIdentity });
  const [{ id } = { id: "" }] = await admin.listQuarantine();
  await assert.rejects(admin.decide("retry", id, ann), { code: "decision-needs", message: /no message id/ });
  assert.equal(await codeOf(admin.repair(id, {}, ann)), "decision-needs");
  await admin.repair(id, { id: "7" }, ann);
  assert.deepEqual(
    (await admin.listWaiting()).map(({ tenant, producer, messageId }) => [tenant, producer, messageId]),
    [["t", "shop", "7"]],
  );
  const [explained] = await admin.explain({ consumer, tenant: "t", producer: "shop", id: "7" });
  assert.deepEqual(
    explained!.quarantined.map((entry) => [entry.id, entry.status]),
    [[id, "repaired"]],
  );
});

test("a decision about many covers as many entries as were expected, or nothing is decided", async (t) => {
  const { store, admin } = await testStore(t);
  for (const id of ["1", "2", "3"]) await put(store, id);
  await put(store, "other", { code: "attempts-exhausted" });
  const filter = { code: "handler-rejected" };
  const [group, ...others] = await admin.groupQuarantine(filter);
  assert.deepEqual([group!.count, group!.error, others.length], [3, "no account <n>", 0]);
  const expected = await admin.countQuarantine(filter, "retry");
  await put(store, "4");
  await assert.rejects(admin.decideMany("retry", filter, { ...ann, expected }), {
    code: "count-changed",
    message: /^4 open entries match, not 3/,
  });
  assert.deepEqual(await admin.decisions(), []);

  const seen: number[] = [];
  const done = await admin.decideMany(
    "retry",
    filter,
    { ...ann, expected: 4 },
    { onProgress: (decision) => seen.push(decision.done) },
  );
  assert.deepEqual([done.matched, done.done, done.skipped, seen.at(-1)], [4, 4, 0, 4]);
  assert.ok(done.finishedAt);
  assert.equal(await admin.countQuarantine(), 1);
  assert.equal(await admin.countWaiting({ state: "ready" }), 4);
});

test("a purge records who deleted entries and why, and refuses a wrong age", async (t) => {
  const { store, admin } = await testStore(t);
  for (const id of ["1", "2"]) await put(store, id);
  await admin.decide("discard", await entryId(store, "1"), ann);
  assert.equal(await codeOf(admin.purge({ decidedBeforeMs: -1 }, ann)), "invalid-option");
  assert.equal(await admin.purge({ decidedBeforeMs: 3_600_000 }, ann), 0);
  assert.equal(await admin.countPurgeable({ decidedBeforeMs: 0 }), 1);
  assert.equal(await admin.purge({ decidedBeforeMs: 0 }, { by: "ann", why: "retention" }), 1);
  const [last, ...others] = await admin.decisions();
  assert.deepEqual([last?.kind, last?.by, last?.why, last?.done], ["purge", "ann", "retention", 1]);
  assert.ok(last?.finishedAt);
  assert.equal(others.length, 1);
  assert.equal(await admin.countQuarantine({ status: "all" }), 1);
});

test("a discard that comes after a colleague's decision reaches nothing, and does not fail", async (t) => {
  const { store, admin, pool } = await testStore(t);
  await put(store, "m1", { key: "k" });
  const id = await entryId(store, "m1");
  const decision = await admin.decide("retry", id, ann);
  const { rows } = await pool.query("select decide($1, 'discard', array[$2::bigint]) as reached", [
    decision,
    id,
  ]);
  assert.deepEqual(rows, [{ reached: [] }]);
});
