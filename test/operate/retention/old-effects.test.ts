import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, effectResults } from "../../../src/index.ts";
import { refused } from "../../../src/relay.ts";
import type { Cleaned } from "../../../src/inbox/maintenance/run-cleanup.ts";
import { deletePart } from "../../../src/store/retention/delete-part.ts";
import { giveTask, takeTask } from "../../../src/store/retention/task-lease.ts";
import { effectsWindow, setWindow } from "../../../src/store/retention/set-window.ts";
import { testOutbox, type TestOutbox } from "../../outbox/support.ts";
import { effect, startRelay, until } from "../../relay/support.ts";
import { cleanupOf } from "./cleanup-case.ts";
import { sent } from "../../../src/relay/answer.ts";

const day = 86_400_000;
const ann = { by: "ann", why: "partners repeat requests for 60 days" };

const cleanEffects = async ({ store }: TestOutbox): Promise<Cleaned> => (await cleanupOf(store).once())[1]!;

/** Makes effects older, with their attempts and decisions. */
async function age({ pool }: TestOutbox, ids: readonly string[], days: number): Promise<void> {
  await pool.query(
    `with d as (select digest from attempt where message_id = any ($1) union
                select digest from waiting where message_id = any ($1)),
     a as (update attempt a set at = at - $2::interval from d where a.digest = d.digest),
     q as (update quarantine q set decided_at = decided_at - $2::interval from d where q.digest = d.digest)
     update effect f set requested_at = requested_at - $2::interval from d where f.digest = d.digest`,
    [ids, `${days} days`],
  );
}

test("deletes effects that are older than their window, never one that waits, and then the same id is a new effect", async (t) => {
  const place = await testOutbox(t);
  const { store, outbox, commit, pool } = place;
  const admin = createAdmin({ store });
  await startRelay(t, place, {
    there: (given) => (given.id.startsWith("bad") ? refused(new Error("no")) : sent()),
  });
  const ids = ["old", "young", "late", "bad-open", "bad-discarded", "bad-lately", "waits"];
  await commit((client) =>
    outbox.sendAll(
      client,
      ids.map((id) => effect(id, { delayMs: id === "waits" ? 3_600_000 : 0 })),
    ),
  );
  const entries = await until(
    () => admin.listQuarantine(),
    (rows) => rows.length === 3,
  );
  for (const { id, messageId } of entries)
    if (messageId !== "bad-open") await admin.decide("discard", id, ann);
  await until(place.waiting, (waiting) => waiting.length === 2);
  const aged = ids.filter((id) => id !== "young");
  await age(place, aged, 100);
  // One was requested long ago and only sent now, and one was only discarded now.
  await pool.query("update attempt set at = clock_timestamp() where message_id = 'late'");
  await pool.query("update quarantine set decided_at = clock_timestamp() where message_id = 'bad-lately'");

  await admin.setWindow("effects", "forever", ann);
  assert.equal((await cleanEffects(place)).deleted, 0);
  await admin.setWindow("effects", 90 * day, ann);
  assert.equal(await admin.countOlder("effects", 90 * day), 6);
  const { ended, deleted } = await cleanEffects(place);
  assert.deepEqual([ended, deleted], ["done", 2]);
  const results = await effectResults(
    store,
    ids.map((id) => ({ destination: "there", producer: "orders", id })),
  );
  assert.deepEqual(
    results.map(({ outcome }) => outcome),
    ["unknown", "sent", "sent", "quarantined", "unknown", "discarded", "waiting"],
  );
  const left = await pool.query("select from attempt where message_id in ('old', 'bad-discarded')");
  assert.equal(left.rowCount, 0);
  assert.equal((await cleanEffects(place)).deleted, 0);
  const [again, same] = await commit((client) => outbox.sendAll(client, [effect("old"), effect("young")]));
  assert.deepEqual([again!.fresh, same!.fresh], [true, false]);
});

test("one process deletes at a time, and a process that lost its lease deletes nothing more", async (t) => {
  const place = await testOutbox(t);
  const { store, pool } = place;
  const lease = await takeTask(store, "effects", "00000000-0000-4000-8000-000000000001", {
    leaseMs: 60_000,
    notWithinMs: 0,
  });
  assert.equal((await cleanEffects(place)).ended, "busy");
  await pool.query("update housekeeping set leased_until = clock_timestamp() - interval '1 second'");
  assert.equal((await cleanEffects(place)).ended, "done");
  let asked = false;
  const late = await deletePart(store, lease!, 100, async () => {
    asked = true;
    return 1;
  });
  assert.deepEqual([late, asked], ["lost", false]);
  await giveTask(store, lease!, { finished: true });
});

test("effects are kept at least as long as the longest window of a consumer", async (t) => {
  const { store } = await testOutbox(t);
  const admin = createAdmin({ store });
  assert.equal(await effectsWindow(store), 30 * day);
  await setWindow(store, { consumer: "accounting" }, 20 * day, { by: "test", why: "test" });
  assert.equal(await effectsWindow(store), 30 * day);
  await admin.setWindow("effects", 7 * day, ann);
  assert.equal(await effectsWindow(store), 20 * day);
  await admin.setWindow("effects", 60 * day, ann);
  assert.equal(await effectsWindow(store), 60 * day);
  await admin.setWindow("effects", "forever", ann);
  assert.equal(await effectsWindow(store), undefined);
  await admin.setWindow("effects", 60 * day, ann);
  await admin.setWindow({ consumer: "billing" }, "forever", ann);
  assert.equal(await effectsWindow(store), undefined);
});
