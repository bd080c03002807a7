import assert from "node:assert/strict";
import test from "node:test";
import {
  createInbox,
  createOutboxConsole,
  createPending,
  createQuarantine,
  explain,
  forgetEffects,
} from "../../src/index.ts";
import { createCleanup, createRetentionAdmin } from "../../src/retention.ts";
import { objects, testDesk, type TestDesk } from "../cli/desk.ts";
import { runHere } from "../cli/in-process.ts";
import { ann, consumer, entryId, put } from "../operate/quarantine/support.ts";
import { refuse, request } from "./support.ts";

/** A printed object, with those of its fields that hold more. */
type Printed = Record<string, unknown> &
  Record<"repair" | "pending" | "history" | "effect" | "cleanup", Record<string, unknown>> & {
    id: string;
    durationMs: number;
  };

/** Runs a command with `--json`, and checks its exit code. */
const jsonOf =
  (desk: TestDesk) =>
  async (line: string, expected = 0): Promise<[Printed, ...Printed[]]> => {
    const { code, stdout, stderr } = await desk.inbox(...line.split(" "), "--json");
    assert.equal(code, expected, `${line}: ${stderr}`);
    return objects(stdout) as [Printed];
  };

test("createQuarantine never touches an effect, and createOutboxConsole never a message", async (t) => {
  const desk = await testDesk(t);
  const { store, admin } = desk;
  await put(store, "m1");
  await put(store, "m2", { named: false });
  await refuse(desk, "e1");
  const [quarantine, outbox] = [createQuarantine({ store }), createOutboxConsole({ store })];
  await assert.rejects(quarantine.discard(await entryId(store, "e1"), ann), { code: "entry-missing" });
  await assert.rejects(outbox.discard(await entryId(store, "m1"), ann), { code: "entry-missing" });
  await assert.rejects(quarantine.retryMany({}, { ...ann, expected: 3 }), { code: "count-changed" });
  const { id } = await quarantine.retryMany({}, { ...ann, expected: await quarantine.count() });
  assert.deepEqual(await outbox.unfinished(), []);
  const [done] = await jsonOf(desk)(`quarantine resume ${id}`, 3);
  assert.deepEqual([done.decided, done.skipped, await outbox.count()], [1, 1, 1]);
  await outbox.discard(await entryId(store, "e1"), ann);
  assert.deepEqual([(await quarantine.decisions()).length, (await outbox.decisions()).length], [1, 1]);
  assert.equal(await quarantine.purge({ decidedBeforeMs: 0 }, ann), 0);
  assert.equal(await admin.countQuarantine({ status: "all" }), 3);
  await request(desk, { destination: "mail", id: "e2", payload: "" });
  assert.deepEqual(
    (await createPending({ store }).list()).map(({ messageId }) => messageId),
    ["m1"],
  );
});

test("entries and explanations have their old fields", async (t) => {
  const desk = await testDesk(t);
  const { store } = desk;
  const json = jsonOf(desk);
  await put(store, "m1", { key: "k", blocking: true, payload: '{"card":"1"}' });
  const inbox = createInbox({ store, consumer });
  await inbox.accept({ producer: "shop", id: "m2", key: "k", payload: "2" });
  const id = await entryId(store, "m1");
  const [waiting] = await explain(store, { id: "m2" });
  assert.deepEqual([waiting?.state, waiting?.pending?.key, waiting?.attemptCount], ["pending", "k", 0]);
  const quarantine = createQuarantine({ store, redact: ["/card"] });
  assert.match(JSON.stringify((await quarantine.show(id))?.payload), /\*\*\*/);
  const tried = await inbox.dryRun((await quarantine.entry(id))!, (message) =>
    assert.equal(message.id, "m1"),
  );
  assert.equal(tried.answer.kind, "done");
  await quarantine.repair(id, { payload: "fixed", id: "m3" }, ann);
  const { payload, repair, decision } = (await quarantine.entry(id))!;
  assert.deepEqual(
    [String(payload), String(repair?.payload), repair?.messageId, decision?.by],
    ['{"card":"1"}', "fixed", "m3", "ann"],
  );
  assert.equal((await json(`quarantine show ${id}`))[0].repair.payload, "fixed");
  assert.equal((await json("explain m2"))[0].pending.before, 1);
  assert.equal((await json("pending show m2"))[0].payload, "2");
  assert.equal((await json("pending list --key k")).length, 2);
  assert.equal((await json("pending retry m2", 1))[0].due, false);
  await desk.pool.query(
    "update waiting set state = 'scheduled', due_at = now() + interval '1 day' where message_id = 'm3'",
  );
  assert.deepEqual(await json("pending retry --all"), [{ due: 1 }]);
  await put(store, "m4", { code: "late" });
  assert.equal((await json("quarantine groups"))[0].code, "late");
  assert.equal((await json("quarantine apply --all --expected 1 --why checked"))[0].decided, 1);
  assert.equal((await json("quarantine decisions"))[0].kind, "apply");
});

test("the commands of the outbox list, show, repair, retry, discard and forget effects", async (t) => {
  const desk = await testDesk(t);
  const json = jsonOf(desk);
  await refuse(desk, "e1", "e2", "e3");
  await put(desk.store, "m1");
  assert.equal((await json("outbox status", 3))[0].refused, 3);
  assert.equal((await json("outbox groups"))[0].count, 3);
  assert.equal((await json("outbox waiting --state quarantined")).length, 3);
  assert.match((await desk.inbox("outbox", "list")).stdout, /e1/);
  const [{ id }] = await json("outbox list --effect-id e1");
  const [shown] = await json(`outbox show ${id}`);
  assert.deepEqual([shown.payload, shown.history.outcome], ['{"to":1}', "refused"]);
  assert.equal(
    (await json(`outbox repair ${id} --payload ${desk.file("fixed", "2")} --why typo`))[0].effect.payload,
    "2",
  );
  assert.equal((await json("outbox retry --effect-id e2 --expected 1 --why back"))[0].decided, 1);
  assert.equal((await json("outbox discard --all --dry-run"))[0].effects, 1);
  await json("outbox discard --why unsure", 2);
  await json("outbox discard --all --expected 1 --why gone");
  assert.equal(
    (await json("outbox show --destination mail --producer shop --effect-id e3"))[0].outcome,
    "discarded",
  );
  assert.equal((await json("outbox forget --older-than 90d"))[0].effects, 0);
  assert.equal((await desk.admin.retention()).effectsWindowMs, 90 * 86_400_000);
  const { effects, bodies } = await forgetEffects({ store: desk.store, windowMs: 1 });
  assert.deepEqual(
    [effects, bodies, await desk.admin.countWaiting(), await desk.admin.countQuarantine()],
    [1, 1, 2, 1],
  );
});

test("the old cleanup deletes ids outside of their window, and never shortens one", async (t) => {
  const desk = await testDesk(t);
  const { store, pool } = desk;
  const json = jsonOf(desk);
  await createInbox({ store, consumer, retention: "forever" }).processBatch(
    ["old", "new"].map((id) => ({ producer: "shop", id, payload: "" })),
    () => undefined,
  );
  await pool.query(
    "update message set processed_at = now() - interval '3 days' where message_id = 'old'; delete from source",
  );
  const warn = t.mock.method(process, "emitWarning", () => undefined);
  assert.equal((await createCleanup({ store, windowsMs: { [consumer]: 1 } }).once()).identities, 0);
  assert.equal(warn.mock.callCount(), 1);
  assert.deepEqual(await json(`retention window 1d --consumer ${consumer} --dry-run`), [{ identities: 1 }]);
  assert.equal(
    (await json(`retention window 1d --consumer ${consumer} --why short`))[0].windowMs,
    86_400_000,
  );
  await assert.rejects(forgetEffects({ store, windowMs: 1 }), { code: "window-too-short" });
  assert.equal((await json("retention run --once --duty 100"))[0].identities, 1);
  assert.equal((await json("retention status"))[0].cleanup.identities, 1);
  assert.ok((await json("retention rotate"))[0].durationMs > 0);
  assert.deepEqual(
    (await createRetentionAdmin({ store }).decisions()).map(({ kind }) => kind),
    ["window"],
  );
});

test("replay plan and identify --format work, and the help hides what is old", async (t) => {
  const desk = await testDesk(t);
  await put(desk.store, "m1");
  const plans = await jsonOf(desk)(`replay plan --of books --stored ${consumer} --include open`);
  assert.deepEqual(
    plans.map(({ wouldRun }) => wouldRun),
    [1, 1, 0],
  );
  const file = desk.file("event.json", '{"id":"evt_1","type":"paid"}');
  const [found] = objects((await runHere(["identify", file, "--format", "stripe", "--json"], desk)).stdout);
  assert.deepEqual([found?.["format"], found?.["guessed"]], ["stripe", undefined]);
  for (const words of [[], ["quarantine"], ["retention"], ["replay"], ["identify"]])
    assert.doesNotMatch((await runHere([...words, "--help"], desk)).stdout, /deprecated|--format/);
});

test("inbox run with a named format and no producer uses the topic, as ids of the first release do", async (t) => {
  const desk = await testDesk(t);
  t.mock.method(process, "emitWarning", () => undefined);
  const file = desk.file("captured.ndjson", '{"topic":"orders","headers":{"id":"1"},"value":"{}"}\n');
  const handler = desk.file(
    "handler.mjs",
    'export default () => {}; export const options = { consumer: "c", windowMs: 9e9 };',
  );
  await jsonOf(desk)(`run ${handler} --source ${file} --id-header id`);
  assert.deepEqual((await desk.pool.query("select producer from ledger")).rows, [{ producer: "orders" }]);
  assert.equal((await desk.admin.retention()).windows[0]?.windowMs, 9e9);
});
