import assert from "node:assert/strict";
import { test } from "node:test";
import { decide } from "../../../src/store/quarantine/decide.ts";
import { listQuarantine } from "../../../src/store/quarantine/list-quarantine.ts";
import { countPurgeable } from "../../../src/store/quarantine/purge.ts";
import { quarantineMessage } from "../../../src/store/quarantine/quarantine-message.ts";
import { accept } from "../../../src/store/queue/accept.ts";
import { recordAttempt } from "../../../src/store/queue/attempts.ts";
import { putOffMessage } from "../../../src/store/queue/put-off.ts";
import type { StoredMessage } from "../../../src/store/queue/stored-message.ts";
import type { TakenMessage } from "../../../src/store/queue/take.ts";
import { lastPosition, waits } from "../../../src/store/queue/waits.ts";
import { entryOf, failed, keyed, leasesOf, name, stored, testStore, type TestStore } from "../support.ts";

const lockTimeoutMs = 5_000;

test("a message from a source is stored with its attempt and schedule, and its key parked, all or nothing", async (t) => {
  const { store, rows } = await testStore(t);
  const [a1] = keyed("a1");
  const answer = await putOffMessage(
    store,
    name,
    failed(a1!, { delayAfter: (attempts) => attempts * 60_000 }),
  );
  assert.deepEqual(answer, { kind: "stored", attempts: 1, delayMs: 60_000 });
  assert.deepEqual(
    await rows(
      `select state, attempts, deferrals, last_code, last_error, due_at > clock_timestamp() as later,
              due_at < clock_timestamp() + interval '60 s' as soon from pending`,
    ),
    [
      {
        ...{ state: "scheduled", attempts: 1, deferrals: 0, last_code: "handler-failed" },
        ...{ last_error: "no such account", later: true, soon: true },
      },
    ],
  );
  assert.deepEqual(await rows("select message_key, due_at < 'infinity' as timed from parked_key"), [
    { message_key: "a", timed: true },
  ]);
  assert.deepEqual(await rows("select processed_at from message"), [{ processed_at: null }]);
  assert.equal((await rows("select from attempt")).length, 1);
});

test("attempts count on from one worker to the next; what is nobody's fault counts as a deferral, and none in a row after", async (t) => {
  const { store, take, makeDue } = await testStore(t);
  let message: StoredMessage | TakenMessage = keyed("a1")[0]!;
  const seen: unknown[] = [];
  for (const counts of [true, false, false, true, false]) {
    const answer = await putOffMessage(store, name, failed(message, { counts }));
    await makeDue();
    const { messages } = await take({ done: "lease" in message ? [message.lease] : [] });
    const [taken] = messages;
    seen.push([answer.kind, "attempts" in answer && answer.attempts, taken?.attempts, taken?.deferrals]);
    message = taken!;
  }
  assert.deepEqual(seen, [
    ["stored", 1, 1, 0],
    ["stored", 1, 1, 1],
    ["stored", 1, 1, 2],
    ["stored", 2, 2, 0],
    ["stored", 2, 2, 1],
  ]);
});

test("a failure that is recorded twice, because the answer to the first commit was lost, counts once", async (t) => {
  const { store, take, rows } = await testStore(t);
  const fresh = failed(stored("m1"));
  await putOffMessage(store, name, fresh);
  assert.deepEqual(await putOffMessage(store, name, fresh), { kind: "known" });
  await accept(store, name, lockTimeoutMs, [stored("m2")]);
  const waited = failed((await take()).messages[0]!);
  await putOffMessage(store, name, waited);
  assert.deepEqual(await putOffMessage(store, name, waited), { kind: "stored", attempts: 1, delayMs: 0 });
  assert.deepEqual(await rows("select message_id from attempt order by message_id"), [
    { message_id: "m1" },
    { message_id: "m2" },
  ]);
  assert.deepEqual(await rows("select attempts from pending"), [{ attempts: 1 }, { attempts: 1 }]);
});

test("with the budget used up the attempt is counted and nothing else written", async (t) => {
  const { store, take, rows } = await testStore(t);
  const exhausted = { delayAfter: () => undefined };
  const fresh = await putOffMessage(store, name, failed(stored("m1"), exhausted));
  assert.deepEqual(fresh, { kind: "exhausted", attempts: 1 });
  assert.deepEqual(
    await rows("select from pending union all select from message union all select from parked_key"),
    [],
  );
  await accept(store, name, lockTimeoutMs, [stored("m2")]);
  const { messages } = await take();
  assert.deepEqual(await putOffMessage(store, name, failed(messages[0]!, exhausted)), {
    kind: "exhausted",
    attempts: 1,
  });
  assert.deepEqual(await rows("select state, attempts from pending"), [{ state: "ready", attempts: 0 }]);
  assert.equal(await quarantineMessage(store, name, entryOf(messages[0]!)), "stored");
  assert.deepEqual(await rows("select from pending"), []);
});

test("a message that somebody applied, or stored, meanwhile is told as such", async (t) => {
  const { store, begin, rows, untilBlocked } = await testStore(t);
  const applying = await begin();
  await applying.claim([stored("m1")]);
  const putOff = putOffMessage(store, name, failed(stored("m1")));
  await untilBlocked();
  await applying.commit();
  assert.deepEqual(await putOff, { kind: "duplicate" });
  await accept(store, name, lockTimeoutMs, [stored("m2")]);
  assert.deepEqual(await putOffMessage(store, name, failed(stored("m2"))), { kind: "known" });
  assert.deepEqual(await rows("select message_id, state from pending"), [
    { message_id: "m2", state: "ready" },
  ]);
});

test("the budget begins anew when a message is given back from quarantine, also for one that came inline", async (t) => {
  const { store, rows, take } = await testStore(t);
  const [a1] = keyed("a1");
  for (let i = 1; i <= 3; i++)
    await recordAttempt(store, name, { ...a1!, code: "handler-failed", error: "x" });
  assert.equal(await quarantineMessage(store, name, entryOf(a1!, { attempts: 3 })), "stored");
  const [entry] = await listQuarantine(store, {});
  assert.equal(typeof (await decide(store, "retry", entry!.id, { by: "ann", why: "fixed" })), "string");
  const { messages } = await take();
  assert.deepEqual([messages[0]?.id, messages[0]?.attempts], ["a1", 0]);
  const elapsed: number[] = [];
  const answer = await putOffMessage(
    store,
    name,
    failed(messages[0]!, {
      delayAfter(attempts, elapsedMs) {
        elapsed.push(elapsedMs);
        return attempts * 1_000;
      },
    }),
  );
  assert.deepEqual(answer, { kind: "stored", attempts: 1, delayMs: 1_000 });
  const [age] = await rows<{ ms: number }>(
    "select extract(epoch from clock_timestamp() - decided_at)::float8 * 1000 as ms from quarantine",
  );
  assert.ok(elapsed[0]! <= age!.ms, "counted from the decision on");
  // Purging the decision would make the old attempts count again: it stays as long as its message is pending.
  assert.equal(await countPurgeable(store, -1_000, undefined), 0);
  assert.equal((await rows("select from attempt")).length, 4, "the history is whole");
});

test("waits says whether anything goes on by itself, up to a place, however much others add behind it", async (t) => {
  const { store, take, handle, makeDue } = await testStore(t);
  const goesOn = (upTo?: string) => waits(store, name.consumer, upTo);
  assert.equal(await goesOn(), false);
  await accept(store, name, lockTimeoutMs, keyed("a1", "a2"));
  const place = await lastPosition(store);
  await accept(store, name, lockTimeoutMs, [stored("later")]);
  assert.deepEqual([await goesOn(place), await goesOn("0")], [true, false]);
  let { messages } = await take();
  const [a1] = messages.filter(({ id }) => id === "a1");
  await putOffMessage(store, name, failed(a1!));
  assert.equal(await goesOn(place), true, "scheduled");
  await take({ maxMessages: 0, done: leasesOf(messages) });
  await take({ maxMessages: 0 });
  await makeDue();
  ({ messages } = await take());
  const mine = messages.filter(({ id }) => id === "a1");
  await handle(mine);
  assert.equal(await goesOn(place), true, "behind, or ready");
  ({ messages } = await take({ done: leasesOf(messages) }));
  const a2 = messages.filter(({ id }) => id === "a2");
  await quarantineMessage(store, name, entryOf(a2[0]!));
  assert.deepEqual([await goesOn(place), await goesOn()], [false, true], "only a decision moves it on");
});

test("what waits behind a message in quarantine is not waited for", async (t) => {
  const { store, begin } = await testStore(t);
  const [a1, a2, b1] = keyed("a1", "a2", "b1");
  await quarantineMessage(store, name, entryOf(a1!));
  const tx = await begin();
  const { keysParked } = await tx.claim([a2!]);
  assert.equal(keysParked, true);
  assert.deepEqual(await tx.parked([a2!, b1!]), new Set([a2!.digest]));
  await tx.storeBehind([a2!]);
  await tx.commit();
  assert.equal(await waits(store, name.consumer), false);
  await decide(store, "discard", (await listQuarantine(store, {}))[0]!.id, {
    by: "ann",
    why: "test",
  });
  assert.equal(await waits(store, name.consumer), true);
});

for (const [what, store] of [
  ["a failed attempt", (db: TestStore) => putOffMessage(db.store, name, failed(stored("m1")))],
  ["an entry of quarantine", (db: TestStore) => quarantineMessage(db.store, name, entryOf(stored("m1")))],
] as const) {
  test(`${what} may lose its connection while its row is written: the caller learns it, and the process goes on`, async (t) => {
    const unhandled: unknown[] = [];
    const note = (error: unknown): unknown => unhandled.push(error);
    process.on("unhandledRejection", note);
    t.after(() => process.off("unhandledRejection", note));
    const db = await testStore(t);
    const holder = await db.session();
    await holder.query("lock table waiting in share mode");
    const lost = assert.rejects(store(db), { code: "connection-lost" });
    await db.untilBlocked();
    await holder.query(
      "select pg_terminate_backend(pid) from pg_stat_activity where pg_backend_pid() = any (pg_blocking_pids(pid))",
    );
    await lost;
    await new Promise((resolve) => setImmediate(resolve));
    assert.deepEqual(unhandled, []);
    await holder.query("rollback");
    await store(db);
    assert.equal((await db.rows("select from waiting")).length, 1);
  });
}
