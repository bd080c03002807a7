import assert from "node:assert/strict";
import { test } from "node:test";
import { createAdmin, effectResults, quarantine, type BatchHandler } from "../../src/index.ts";
import { payloadKeys } from "../history/sending.ts";
import { clinic, target } from "./clinic.ts";

test("one call sets a timer that is new, waits, was cancelled, has run or has expired", async (t) => {
  const { apply, timer, pass, ran } = await clinic(t, { payloadKeys });
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await apply(({ outbox }) => outbox.setTimer(timer(3)));
  assert.deepEqual([await pass("2h"), await pass("2h")], [[], [3]]);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await apply(async ({ outbox }) => assert.equal(await outbox.cancel(target), "cancelled"));
  assert.deepEqual(await pass("2h"), []);
  await apply(({ outbox }) => outbox.setTimer(timer(5)));
  await apply(async ({ outbox }) => assert.equal(await outbox.replace(timer(1, 3)), "replaced"));
  assert.deepEqual(await pass("2h"), [3]);
  await apply(({ outbox }) => outbox.setTimer({ ...timer(-1), lifetimeMs: 0 }));
  assert.deepEqual(await pass("1h"), []);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  assert.deepEqual(await pass("9h"), [1]);
  assert.equal(ran[0]!.id, target.id);
  assert.match(ran[1]!.id, /^reminder\/17#run-[0-9a-f]{16}$/);
});

test("the calls of one handler keep their order, and a rollback to a savepoint undoes those after it", async (t) => {
  const { apply, timer, pass } = await clinic(t);
  await apply(({ outbox }) => {
    outbox.send(timer(1));
    outbox.setTimer(timer(2));
    outbox.setTimer(timer(3));
  });
  assert.deepEqual(await pass("4h"), [3]);
  await apply(async ({ outbox }) => {
    outbox.setTimer(timer(1));
    assert.equal(await outbox.cancel(target), "cancelled");
  });
  assert.deepEqual(await pass("4h"), []);
  await apply(async ({ outbox, tx }) => {
    outbox.setTimer(timer(2));
    await tx.query("savepoint a");
    await outbox.cancel(target);
    outbox.setTimer(timer(3));
    await tx.query("rollback to savepoint a");
  });
  assert.deepEqual(await pass("4h"), [2]);
});

test("a timer's handler sets it again by its message's id, and operators find the latest run", async (t) => {
  const { apply, timer, pass, hooks, consumer, ran } = await clinic(t);
  hooks.onReminder = ({ outbox }, { id }) => outbox.setTimer({ ...timer(1), id });
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  assert.deepEqual(await pass("210m"), [1, 1, 1]);
  assert.deepEqual(new Set(ran.map(({ key }) => key)), new Set(["visit-17"]));
  const store = await consumer.store();
  const [admin, name] = [createAdmin({ store }), { ...target, producer: "clinic" }];
  for (const request of [name, target]) assert.equal((await admin.explain(request))[0]!.state, "scheduled");
  assert.equal((await effectResults(store, [name]))[0]!.outcome, "waiting");
  assert.equal(await admin.cancel(name, { by: "ann", why: "a test" }), "cancelled");
  assert.deepEqual(await pass("3h"), []);
});

test("a version that lags changes nothing, also after the timer has run", async (t) => {
  const { apply, timer, pass, use, deliver, kit } = await clinic(t);
  await apply(({ outbox }) => outbox.cancel(target).then(() => undefined));
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  assert.deepEqual(await pass("2h"), [1]);
  await apply(async ({ outbox }) => {
    await outbox.cancel(target);
    outbox.setTimer(timer(5));
  });
  const waiting = await kit.effects();
  const second = await use({ name: "clinic@2" });
  for (const id of ["1", "2", "3"]) {
    assert.equal((await deliver(second, id)).outcome, "applied");
    assert.deepEqual(
      (await kit.effects()).map((one) => [one.id, one.json]),
      [[waiting[0]!.id, 5]],
    );
  }
});

test("outside a handler, calls at once leave one timer, and a repeated call does not run it again", async (t) => {
  const { consumer, commit, timer, pass, count } = await clinic(t);
  const set = (one: ReturnType<typeof timer>) => commit((tx) => consumer.outbox.setTimer(tx, one));
  for (const hours of [1, 2]) {
    await Promise.all([1, 2, 3, 4].map((n) => set(timer(hours + n / 100, hours))));
    assert.deepEqual(await pass("3h"), [hours]);
  }
  await commit((tx) => Promise.all([1, 2].map((hours) => consumer.outbox.setTimer(tx, timer(hours)))));
  assert.equal(await count("waiting"), 1);
  const last = timer(1);
  await set(last);
  assert.deepEqual(await pass("3h"), [1]);
  await set(last);
  assert.deepEqual(await pass("3h"), []);
});

test("a run that a relay has in hand is withdrawn, and the timer runs at its new time", async (t) => {
  const { apply, timer, pass, kit } = await clinic(t);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  assert.deepEqual(await pass("2h"), [1]);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  const { rowCount } = await kit.pool.query(
    `update inbox.slot s set in_hand = array[w.position], leased_until = now() + interval '1 minute', taken_at = now()
       from inbox.waiting w where w.queue = s.queue and w.slot = s.slot`,
  );
  assert.equal(rowCount, 1);
  await apply(({ outbox }) => outbox.setTimer(timer(3)), { key: "other" });
  assert.deepEqual([await pass("2h"), await pass("2h")], [[], [3]]);
});

test("a timer outlasts the cleanup, and runs again while its first message is in quarantine", async (t) => {
  const { apply, timer, pass, hooks, count } = await clinic(t);
  hooks.onReminder = () => quarantine("no");
  await apply(({ outbox }) => outbox.setTimer({ ...timer(1), key: null }));
  await pass("2h");
  delete hooks.onReminder;
  await pass("40d");
  assert.deepEqual([await count("effect"), await count("timer")], [0, 0]);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  assert.deepEqual(await pass("2h"), [1]);
  await apply(({ outbox }) => outbox.setTimer(timer(24 * 50)));
  await pass("40d");
  await apply(({ outbox }) => outbox.setTimer(timer(2)));
  assert.deepEqual(await pass("20d"), [2]);
});

test("setTimer refuses other destinations, and a call without an id or a time", async (t) => {
  const { apply, timer, count } = await clinic(t);
  await apply(({ outbox }) => {
    for (const [change, message] of [
      [{ destination: "email" }, /is not a route/],
      [{ notBefore: undefined, delayMs: 5 }, /as notBefore/],
      [{ id: undefined }, /\bid\b/],
      [{ id: "x".repeat(1_001) }, /over 1000 bytes/],
    ] as const)
      assert.throws(() => outbox.setTimer({ ...timer(1), ...change } as never), {
        code: "invalid-effect",
        message,
      });
  });
  assert.equal(await count("waiting"), 0);
});

test("a timer gets its message's key, unless it names another or none, or is for another tenant", async (t) => {
  const { apply, timer, keys, consumer } = await clinic(t);
  await apply(
    async ({ outbox, tx }) => {
      await consumer.outbox.send(tx, { ...timer(1), id: "joined", tenant: "acme" });
      outbox.send({ destination: "remind", json: {}, delayMs: 5_000 });
      outbox.send({ ...timer(-1), id: "late" });
      outbox.send({ ...timer(1), id: "named", key: "other" });
      outbox.send({ ...timer(1), id: "none", key: null });
      outbox.send({ ...timer(1), id: "foreign", tenant: "globex" });
      outbox.send({ destination: "remind", json: {} });
      outbox.send({ ...timer(1), destination: "email" });
      outbox.setTimer(timer(1));
    },
    { key: "k", tenant: "acme" },
  );
  assert.deepEqual(await keys(), ["k", "k", "k", "other", ...Array.from({ length: 4 }), "k"]);
});

test("a timer that waits keeps its key until a call names another, and a stand-in is not inherited", async (t) => {
  const { apply, timer, keys, pass, hooks } = await clinic(t);
  const first = timer(1);
  await apply(({ outbox }) => void outbox.send(first));
  await apply(({ outbox }) => void outbox.send(first), { key: "other" });
  await apply(({ outbox }) => outbox.setTimer(timer(2)), { key: "other" });
  await apply(async ({ outbox }) => void (await outbox.replace(timer(3))), { key: "other" });
  assert.deepEqual(await keys(), ["visit-17"]);
  await apply(({ outbox }) => outbox.setTimer({ ...timer(1), key: null }));
  assert.deepEqual(await keys(), [undefined]);
  hooks.onReminder = ({ outbox }) => outbox.setTimer(timer(9));
  assert.deepEqual(await pass("4h"), [1]);
  assert.deepEqual(await keys(), [undefined]);
});

test("a batch handler must say which key its timer has", async (t) => {
  const handler: BatchHandler = {
    handleBatch([message], { outbox }) {
      assert.throws(() => outbox.send(timer(1)), /needs a key/);
      assert.throws(() => outbox.setTimer(timer(1)), /needs a key/);
      outbox.setTimer({ ...timer(1), key: message!.key ?? null });
    },
  };
  const it = await clinic(t, { routes: { visits: { handler } } });
  const timer = (hours: number): ReturnType<typeof it.timer> => it.timer(hours);
  await it.apply(() => undefined);
  assert.deepEqual(await it.keys(), ["visit-17"]);
});
