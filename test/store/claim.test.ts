import assert from "node:assert/strict";
import { test } from "node:test";
import { claimedFrom, claimStatement } from "../../src/store/ledger/claim.ts";
import { putOffMessage } from "../../src/store/queue/put-off.ts";
import { failed, name, stored, testStore } from "./support.ts";

test("a batch is claimed in the order of its digests, however it is given: two that overlap wait in no circle", async (t) => {
  const db = await testStore(t);
  const [first, second] = [stored("1"), stored("2")].sort((a, b) => (a.digest < b.digest ? -1 : 1)) as [
    ReturnType<typeof stored>,
    ReturnType<typeof stored>,
  ];
  const holder = await db.begin();
  await holder.claim([first]);
  const other = await db.begin();
  const waiting = other.claim([second, first]);
  await db.untilBlocked();
  // In the order it was given, the other one would hold this and be waited for.
  assert.deepEqual((await holder.claim([second])).notNew, []);
  await holder.commit();
  assert.deepEqual(
    (await waiting).notNew.map(({ digest, seen }) => [digest, seen?.processed]).sort(),
    [first.digest, second.digest].map((digest) => [digest, true]).sort(),
  );
  await other.rollback();
});

test("a single claim waits for another one only as long as it is told, and leaves the session's limit alone", async (t) => {
  const db = await testStore(t);
  const holder = await db.begin();
  await holder.claim([stored("taken")]);
  for (const claimLockTimeoutMs of [100, 20]) {
    const tx = await db.begin({ claimLockTimeoutMs });
    await tx.query({ text: "set local lock_timeout = '1h'" });
    assert.deepEqual(await tx.claim([stored("new")]), { notNew: [], keysParked: false });
    assert.deepEqual((await tx.query({ text: "show lock_timeout" })).rows, [{ lock_timeout: "1h" }]);
    await assert.rejects(tx.claim([stored("taken")]), { code: "55P03" });
    await tx.rollback();
  }
  await holder.rollback();
});

test("a duplicate is still found while a key is parked", async (t) => {
  const db = await testStore(t);
  const first = await db.begin();
  await first.claim([stored("copy")]);
  await first.commit();
  await putOffMessage(db.store, name, failed(stored("waits", { key: "k" })));
  const second = await db.begin();
  const { notNew, keysParked } = await second.claim([stored("copy")]).finally(() => second.rollback());
  assert.deepEqual([keysParked, notNew.map(({ seen }) => seen?.id)], [true, ["copy"]]);
});

test("a list of known messages that is cut off, incomplete or names one twice makes no message new", () => {
  const [a, b] = [stored("a"), stored("b")];
  const statement = claimStatement("inbox", name, { claimLockTimeoutMs: 100 }, [a, b]);
  const read = (list: string) =>
    claimedFrom(statement, [{ answer: `new ${String(statement.values?.[3])} except ${list}` }]);
  const row = [a.digest, "", "shop", "a", "01", "b", true, false];
  const whole = JSON.stringify([row]);
  assert.equal(read(whole).notNew.length, 1);
  for (const list of [whole.slice(0, -1), JSON.stringify([row.slice(0, 6)]), JSON.stringify([row, row])])
    assert.throws(() => read(list), { code: "store-unavailable" }, list);
});
