import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin } from "../../src/operate/admin.ts";
import { effectResults } from "../../src/operate/effect-results.ts";
import type { EffectInput } from "../../src/outbox/effect.ts";
import { again, refused, sent, type Answer } from "../../src/relay/answer.ts";
import type { Effect } from "../../src/relay/effect.ts";
import {
  effect,
  gate,
  openDestination,
  settleEffects,
  startRelay,
  takeEffects,
  until,
  verdict,
} from "../relay/support.ts";
import type { Scope } from "../support/cleanup.ts";
import { bundle, inTransaction, testOutbox } from "./support.ts";

const monthMs = 30 * 86_400_000;
const failure = {
  action: "schedule",
  outcome: "failed",
  code: "destination-failed",
  delayMs: monthMs,
} as const;

async function desk(t: Scope, ...effects: readonly EffectInput[]) {
  const place = await testOutbox(t);
  const { store, outbox, commit } = place;
  await openDestination(store);
  await commit((tx) => outbox.sendAll(tx, effects));
  const arrived: string[] = [];
  return {
    ...place,
    arrived,
    deliver: (one: Effect): Answer => (arrived.push(one.id), sent()),
    cancel: (id: string) => commit((tx) => outbox.cancel(tx, { destination: "there", id })),
    replace: (id: string, more: Partial<EffectInput>) => commit((tx) => outbox.replace(tx, effect(id, more))),
    outcome: async (id: string) =>
      (await effectResults(store, [{ destination: "there", producer: "orders", id }]))[0]!.outcome,
    take: async (leaseMs = 60_000) => (await takeEffects(store, "there", { leaseMs })).map(({ id }) => id),
  };
}

test("a cancelled effect is gone, and requesting it again does not bring it back", async (t) => {
  const reminder = effect("reminder", { delayMs: monthMs });
  const { cancel, replace, waiting, outcome, commit, outbox, store } = await desk(t, reminder);
  assert.equal(await cancel("reminder"), "cancelled");
  assert.equal((await commit((tx) => outbox.send(tx, reminder))).fresh, false);
  assert.equal(await replace("reminder", {}), "cancelled");
  assert.deepEqual(
    [await cancel("reminder"), await waiting(), await outcome("reminder")],
    ["cancelled", [], "cancelled"],
  );
  assert.equal((await createAdmin({ store }).explain({ id: "reminder" }))[0]?.state, "cancelled");
});

test("an unknown effect and a sent one are told apart, and nothing changes", async (t) => {
  const place = await desk(t, effect("a"), effect("b", { tenant: "other" }));
  const { cancel, replace, outcome, commit, outbox, deliver, arrived } = place;
  await assert.rejects(cancel("b"), /it has a tenant, and the call names none/);
  const withoutTenant = { destination: "there", id: "b", tenant: "" };
  assert.deepEqual(
    [
      await commit((tx) => outbox.cancel(tx, withoutTenant)),
      await cancel("later"),
      await replace("later", {}),
    ],
    Array(3).fill("unknown"),
  );
  await commit((tx) => outbox.send(tx, effect("later")));
  await (await startRelay(t, place, { there: deliver })).start({ untilDrained: true });
  assert.deepEqual(arrived.sort(), ["a", "b", "later"]);
  assert.deepEqual(
    [await cancel("a"), await replace("a", {}), await outcome("a")],
    ["already-sent", "already-sent", "sent"],
  );
});

test("a wrong name, or a missing transaction, is refused", async (t) => {
  const { commit, outbox, pool, waiting } = await desk(t, effect("a"));
  const cancel = (target: object) => commit((tx) => outbox.cancel(tx, target as never));
  await assert.rejects(cancel({ destination: "there" }), { code: "invalid-effect" });
  await assert.rejects(cancel({ id: "a" }), { code: "invalid-effect" });
  await assert.rejects(cancel({ destination: "there", id: "a", tenat: "x" }), /Did you mean .*tenant/);
  await assert.rejects(outbox.cancel(pool, { destination: "there", id: "a" }), { code: "not-a-transaction" });
  assert.deepEqual(await waiting(), ["a"]);
});

test("an open cancellation holds up only its key, and a rollback undoes it", async (t) => {
  const others = Array.from({ length: 200 }, (_, i) => effect(`other ${i}`));
  const place = await desk(t, effect("first", { key: "k" }), effect("second", { key: "k" }), ...others);
  const { commit, outbox, deliver, arrived } = place;
  const undone = commit(async (tx) => {
    assert.equal(await outbox.cancel(tx, { destination: "there", id: "first" }), "cancelled");
    await startRelay(t, place, { there: deliver });
    await until(() => arrived.length >= 200);
    throw new Error("rolled back");
  });
  await assert.rejects(undone, /rolled back/);
  await until(() => arrived.length === 202);
  assert.deepEqual(arrived.slice(200), ["first", "second"]);
});

test("later effects of the key go on, also those that began to wait while the cancellation was open", async (t) => {
  const place = await desk(t, effect("reminder", { key: "k", delayMs: monthMs }));
  const { commit, outbox, deliver, arrived, pool } = place;
  await startRelay(t, place, { there: deliver });
  await commit(async (tx) => {
    await outbox.cancel(tx, { destination: "there", id: "reminder" });
    await commit((other) => outbox.send(other, effect("receipt", { key: "k" })));
    const parked = "select from parked_key where due_at > now() + interval '1 day'";
    await until(async () => (await pool.query(parked)).rowCount === 1);
  });
  await until(() => arrived.length === 1);
  assert.deepEqual(arrived, ["receipt"]);
});

test("a quarantined effect can be cancelled or replaced, which closes its entry and frees its key", async (t) => {
  const effects = ["a", "b"].flatMap((key) => [
    effect(`${key}1`, { key, payload: "bad" }),
    effect(`${key}2`, { key }),
  ]);
  const place = await desk(t, ...effects);
  const admin = createAdmin({ store: place.store });
  await startRelay(t, place, { there: (one) => (one.text() === "bad" ? refused("no") : place.deliver(one)) });
  await until(async () => (await admin.countWaiting({ state: "behind" })) === 2);
  assert.deepEqual([await place.cancel("a1"), await place.replace("b1", {})], ["cancelled", "replaced"]);
  await until(() => place.arrived.length === 3);
  assert.deepEqual(
    place.arrived.filter((id) => id !== "a2"),
    ["b1", "b2"],
  );
  assert.deepEqual([await admin.countQuarantine(), await place.outcome("a1")], [0, "cancelled"]);
  assert.deepEqual(
    (await admin.decisions()).map(({ kind, by }) => `${by} ${kind}`),
    ["orders retry", "orders discard"],
  );
});

test("an effect in hand may have been sent: the relay is not held up, and does not try it again", async (t) => {
  const effects = ["fails", "works"].flatMap((key) => [
    effect(key, { key }),
    effect(`after ${key}`, { key }),
  ]);
  const place = await desk(t, ...effects);
  const { commit, outbox, arrived, outcome, attempts } = place;
  const { opened, open } = gate();
  let calls = 0;
  async function deliver(one: Effect): Promise<Answer> {
    calls++;
    await opened;
    return one.id === "fails" ? again("not now", { afterMs: 86_400_000 }) : place.deliver(one);
  }
  await startRelay(t, place, { there: deliver });
  await until(() => calls === 2);
  await commit(async (tx) => {
    assert.equal(await outbox.replace(tx, effect("works", { payload: "new" })), "may-have-been-sent");
    for (const id of ["fails", "works"])
      assert.equal(await outbox.cancel(tx, { destination: "there", id }), "may-have-been-sent");
    open();
    await until(async () => (await attempts()).length === 3);
  });
  await until(() => arrived.length === 3);
  assert.deepEqual([calls, await outcome("fails"), await outcome("works")], [4, "cancelled", "sent"]);
});

test("after a failure that proves nothing arrived it is cancelled, and after an unclear one it may have been sent", async (t) => {
  const { store, cancel, replace, outcome, waiting } = await desk(t, effect("failed"), effect("unclear"));
  const [failed, unclear] = await takeEffects(store);
  await settleEffects(store, [
    verdict(failed!, failure),
    verdict(unclear!, { ...failure, outcome: "ambiguous" }),
  ]);
  assert.equal(await replace("unclear", {}), "may-have-been-sent");
  assert.deepEqual([await cancel("failed"), await cancel("unclear")], ["cancelled", "may-have-been-sent"]);
  assert.deepEqual(
    [await waiting(), await outcome("failed"), await outcome("unclear")],
    [[], "cancelled", "ambiguous"],
  );
});

test("what a relay had in hand when its lease ran out may have been sent, however the slot was used since", async (t) => {
  const effects = ["a", "b", "c"].map((id) => effect(id, { key: "k" }));
  const { store, cancel, take, outcome, commit, outbox } = await desk(t, ...effects);
  assert.deepEqual(await take(1), ["a", "b", "c"]);
  await commit((tx) => outbox.send(tx, effect("never taken", { key: "k" })));
  assert.equal(await cancel("c"), "may-have-been-sent");
  // The next relay takes only the first one, which fails. The others go behind it, and no attempt is recorded for them.
  const [first] = await until(
    () => takeEffects(store, "there", { maxMessages: 1 }),
    ({ length }) => length === 1,
  );
  await settleEffects(store, [verdict(first!, failure)], [first!.lease]);
  assert.deepEqual(await take(), []);
  assert.deepEqual([await cancel("b"), await cancel("never taken")], ["may-have-been-sent", "cancelled"]);
  assert.deepEqual([await outcome("b"), await outcome("c")], ["ambiguous", "ambiguous"]);
});

test("an effect that is not in hand is cancelled while its slot is leased", async (t) => {
  const { cancel, take, commit, outbox } = await desk(
    t,
    effect("early", { key: "k", tenant: "", delayMs: monthMs }),
  );
  await commit((tx) => outbox.send(tx, effect("same slot", { key: "k", tenant: "other" })));
  assert.deepEqual(await take(), ["same slot"]);
  assert.equal(await cancel("early"), "cancelled");
});

test("a lease from before the upgrade counts, too", async (t) => {
  const { cancel, take, pool } = await desk(t, effect("a"));
  await take();
  await pool.query("update slot set in_hand = null");
  assert.equal(await cancel("a"), "may-have-been-sent");
});

for (const level of ["repeatable read", "serializable"]) {
  test(`at ${level}, a lease that is newer than the snapshot fails the transaction`, async (t) => {
    const { pool, outbox, take } = await desk(t, effect("due"), effect("later", { delayMs: monthMs }));
    const cancelling = inTransaction(
      pool,
      async (tx) => {
        await tx.query("select from effect");
        assert.deepEqual(await take(), ["due"]);
        assert.equal(await outbox.cancel(tx, { destination: "there", id: "later" }), "cancelled");
        await outbox.cancel(tx, { destination: "there", id: "due" });
      },
      `begin isolation level ${level}`,
    );
    await assert.rejects(cancelling, { code: "40001" });
  });
}

test("an effect in a bundle is cancelled or replaced, and the others keep their order", async (t) => {
  const place = await desk(t);
  const ids = [0, 1, 2, 3].map((n) => `${"a".repeat(32)}-${n}`);
  await place.commit((tx) =>
    bundle(
      place,
      tx,
      ids.map((id) => effect(id, { key: "k", payload: "old" })),
    ),
  );
  assert.deepEqual(
    [await place.cancel(ids[1]!), await place.replace(ids[2]!, { payload: "new" })],
    ["cancelled", "replaced"],
  );
  const seen: string[] = [];
  const relay = await startRelay(t, place, {
    there: (one) => (seen.push(`${one.id.at(-1)} ${one.text()}`), sent()),
  });
  await relay.start({ untilDrained: true });
  assert.deepEqual(seen, ["0 old", "2 new", "3 old"]);
});

test("a replacement has its own body and time, keeps its place, and survives a copy of the first request", async (t) => {
  const first = effect("reminder", { key: "k", delayMs: monthMs, payload: "old" });
  const place = await desk(t, first, effect("after", { key: "k" }), effect("put off"));
  const { replace, commit, outbox, store, waiting } = place;
  assert.equal(await replace("put off", { delayMs: monthMs }), "replaced");
  const seen: unknown[] = [];
  await startRelay(t, place, {
    there: (one) => (seen.push([one.id, one.text(), one.type, one.key]), sent()),
  });
  await until(async () => (await createAdmin({ store }).countWaiting({ state: "behind" })) === 1);
  await assert.rejects(replace("reminder", { key: "other" }), { code: "invalid-effect" });
  await commit(async (tx) => {
    assert.equal(await outbox.replace(tx, effect("reminder", { payload: "new", type: "t" })), "replaced");
    assert.equal((await outbox.send(tx, first)).fresh, false);
  });
  await until(async () => (await waiting()).length === 1);
  assert.deepEqual(seen, [
    ["reminder", "new", "t", "k"],
    ["after", '{"id":"after"}', undefined, "k"],
  ]);
});

test("a failure that a relay of an earlier release recorded does not prove that the effect did not arrive", async (t) => {
  const ids = ["old", "new"];
  const { store, pool, cancel, replace, outcome } = await desk(t, ...ids.map((id) => effect(id)));
  const taken = await takeEffects(store, "there", { leaseMs: 60_000 });
  await settleEffects(
    store,
    taken.map((one) => verdict(one, failure)),
    taken.map(({ lease }) => lease),
  );
  await pool.query("update attempt set result = null, status = 500 where message_id = 'old'");
  assert.deepEqual(
    [await replace("old", {}), await cancel("old"), await outcome("old")],
    ["may-have-been-sent", "may-have-been-sent", "ambiguous"],
  );
  assert.equal((await createAdmin({ store }).explain({ id: "old" }))[0]?.state, "ambiguous");
  assert.deepEqual([await cancel("new"), await outcome("new")], ["cancelled", "cancelled"]);
});
