import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { createAdmin, idempotent, quarantine, retryIn } from "../../src/index.ts";
import { clinic, target, type Step } from "./clinic.ts";

const ann = { by: "ann", why: "a test" };

test("timers that inherit a key do not wait for each other, and those that name it do", async (t) => {
  const { apply, timer, pass, hooks } = await clinic(t);
  hooks.onReminder = (_, message) => (message.json() === "poison" ? quarantine("no") : undefined);
  await apply(({ outbox }) => {
    outbox.send({ ...timer(1, "poison"), id: "a" });
    outbox.send({ ...timer(1, "beside"), id: "b" });
    outbox.send({ ...timer(2, "named"), id: "c", key: "visit-17" });
    outbox.send({ ...timer(3, "poison"), id: "d", key: "visit-17" });
    outbox.send({ ...timer(4, "held up"), id: "e", key: "visit-17" });
    outbox.setTimer(timer(9));
  });
  await apply(({ outbox }) => outbox.setTimer(timer(5, "moved")));
  assert.deepEqual(await pass("6h"), ["poison", "beside", "named", "poison", "moved"]);
});

test("a handler's effects with one key and one notBefore keep their order, however long the handler takes", async (t) => {
  const { apply, timer, pass } = await clinic(t);
  const due = { ...timer(1), key: "visit-17" };
  await apply(async ({ outbox }) => {
    outbox.send({ ...due, id: "a", json: "debit" });
    await sleep(20);
    outbox.send({ ...due, id: "b", json: "close" });
  });
  assert.deepEqual(await pass("2h"), ["debit", "close"]);
});

test("a timeout runs while its poller asks to be retried", async (t) => {
  const { apply, timer, pass, hooks } = await clinic(t);
  hooks.onReminder = (_, message) => (message.json() === "poll" ? retryIn(1_800_000) : undefined);
  await apply(({ outbox }) => {
    outbox.send({ ...timer(1, "poll"), id: "poll" });
    outbox.send(timer(2, "timeout"));
  });
  assert.ok((await pass("121m")).includes("timeout"));
});

test("a timer with an inherited key that the relay cannot read holds up no other effect", async (t) => {
  const { apply, timer, pass, kit, count } = await clinic(t);
  await apply(({ outbox }) => {
    outbox.send(timer(1));
    outbox.send({ ...timer(2), id: "next" });
  });
  await kit.pool.query("update inbox.waiting set payload_key_id = 'lost' where message_id = $1", [target.id]);
  assert.deepEqual(await pass("3h"), [2]);
  assert.equal(await count("waiting where last_code is not null and not holds_key"), 1);
});

for (const [name, hours] of [
  ["moves", 9],
  ["cancels", undefined],
] as const)
  test(`a run does not happen if the message that it waits for ${name} its timer`, async (t) => {
    const { apply, timer, pass, kit, consumer, steps } = await clinic(t);
    await apply(({ outbox }) => outbox.setTimer(timer(1)));
    steps.set("late", () => retryIn(2 * 3_600_000));
    await consumer.route("visits").accept({ producer: "web", id: "late", key: "visit-17", json: {} });
    assert.deepEqual(await pass("90m"), []);
    const moved = hours && timer(hours);
    const answers: string[] = [];
    steps.set("late", async ({ outbox }) => {
      if (moved) outbox.setTimer(moved);
      else answers.push(await outbox.cancel(target));
    });
    assert.deepEqual([await pass("2h"), await pass("9h")], [[], moved ? [9] : []]);
    assert.deepEqual(answers, moved ? [] : ["cancelled"]);
    assert.equal((await kit.pool.query("select from inbox.waiting")).rowCount, 0);
  });

test("explain shows a later run in quarantine, and a retry does not run it after a cancel", async (t) => {
  const { apply, timer, pass, hooks, consumer, commit } = await clinic(t);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await pass("2h");
  hooks.onReminder = () => quarantine("no");
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await pass("2h");
  const admin = createAdmin({ store: await consumer.store() });
  const states = async () =>
    (await admin.explain({ id: target.id, consumer: "clinic" })).map(({ state }) => state);
  assert.deepEqual(await states(), ["applied", "quarantined"]);
  assert.ok((await admin.explain({ id: target.id })).some(({ state }) => state === "quarantined"));
  assert.equal(await commit((tx) => consumer.outbox.cancel(tx, target)), "cancelled");
  await admin.decideMany("retry", { consumer: "clinic" }, { ...ann, expected: 1 });
  assert.deepEqual(await pass("1h"), []);
  assert.deepEqual(await states(), ["applied", "superseded"]);
});

test("a page that sets a due timer again keeps its key, and cancel leaves a due send alone", async (t) => {
  const { apply, timer, pass, hooks, consumer, commit, keys } = await clinic(t);
  hooks.onReminder = () => quarantine("no");
  await apply(({ outbox }) => {
    outbox.setTimer(timer(1));
    outbox.send({ ...timer(1), id: "sent" });
  });
  await pass("2h");
  assert.equal(await commit((tx) => consumer.outbox.cancel(tx, { ...target, id: "sent" })), "already-sent");
  await commit((tx) => consumer.outbox.setTimer(tx, timer(1)));
  assert.deepEqual(await keys(), ["visit-17"]);
});

test("a cancel during a run comes too late for it, but ends a timer that sets itself again", async (t) => {
  const { apply, timer, pass, hooks, consumer, commit } = await clinic(t);
  const [begun, cancelled] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  hooks.onReminder = async ({ outbox }) => {
    begun.resolve();
    await cancelled.promise;
    outbox.setTimer(timer(1));
  };
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  const passing = pass("5h");
  await begun.promise;
  const answer = await commit((tx) => consumer.outbox.cancel(tx, target)).finally(cancelled.resolve);
  assert.deepEqual([answer, await passing], ["may-have-been-sent", [1]]);
});

test("a run that cancels its own timer is told that it has run", async (t) => {
  const { apply, timer, pass, hooks } = await clinic(t);
  const answers: string[] = [];
  hooks.onReminder = async ({ outbox }) => void answers.push(await outbox.cancel(target));
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await pass("2h");
  await apply(async ({ outbox }) => void answers.push(await outbox.cancel(target)));
  assert.deepEqual(answers, ["already-sent", "already-sent"]);
});

for (const destination of ["remind", "email"])
  test(`an erasure finds the body that its message has given to a waiting effect for ${destination}`, async (t) => {
    const { apply, timer, consumer, kit } = await clinic(t);
    const effect = (json: unknown) => ({ ...timer(9, json), destination });
    await apply(({ outbox }) => void outbox.send(effect({})));
    await apply(async ({ outbox }) => {
      const moved = effect({ to: "jane@example.com" });
      if (destination === "remind") outbox.setTimer(moved);
      else assert.equal(await outbox.replace(moved), "replaced");
    });
    const admin = createAdmin({ store: await consumer.store() });
    const { rows } = await kit.pool.query<{ producer: string }>("select producer from inbox.ledger");
    const identity = { tenant: "", producer: rows[0]!.producer, id: "2" };
    await assert.rejects(admin.erase("clinic", identity, ann), /reminder\/17/);
  });

test("a correction moves a timer that waits, and does not run an old one again", async (t) => {
  const { apply, timer, pass, use, deliver, steps } = await clinic(t);
  const setBoth =
    (hours: number): Step =>
    ({ outbox }) => {
      outbox.setTimer({ ...timer(1), id: "old" });
      outbox.setTimer(timer(hours));
    };
  await apply(setBoth(9));
  assert.deepEqual(await pass("2h"), [1]);
  steps.set("1", setBoth(3));
  await deliver(await use({ name: "clinic#hours" }), "1");
  assert.deepEqual(await pass("10h"), [3]);
});

test("without a ledger, another payload under a known id moves the timer", async (t) => {
  const handler = (...[message, { outbox }]: [Parameters<Step>[1], Parameters<Step>[0]]): void =>
    outbox.setTimer(timer(message.json() as number));
  const it = await clinic(t, { routes: { visits: { protect: idempotent(), handler } } });
  const timer = (hours: number): ReturnType<typeof it.timer> => it.timer(hours);
  for (const json of [1, 3, 1]) await it.kit.deliver(it.consumer.route("visits"), { id: "17", json });
  assert.deepEqual(await it.pass("4h"), [3]);
});

for (const by of ["message", "page"])
  for (const call of ["setTimer", "replace", "cancel"] as const)
    test(`${call} in a correction leaves a timer that a ${by} has moved since`, async (t) => {
      const { apply, timer, pass, use, deliver, steps, commit, consumer } = await clinic(t);
      await apply(({ outbox }) => outbox.setTimer(timer(5)));
      if (by === "message") await apply(({ outbox }) => outbox.setTimer(timer(9)));
      else await commit((tx) => consumer.outbox.setTimer(tx, timer(9)));
      steps.set("1", ({ outbox }) => (call === "cancel" ? outbox.cancel(target) : outbox[call](timer(3))));
      assert.equal((await deliver(await use({ name: "clinic#hours" }), "1")).outcome, "applied");
      assert.deepEqual([await pass("8h"), await pass("2h")], [[], [9]]);
    });

test("a message that only has the header of a timer's run is not superseded", async (t) => {
  const { apply, timer, pass, hooks, consumer, ran } = await clinic(t);
  await apply(({ outbox }) => outbox.setTimer(timer(1)));
  await pass("2h");
  const { headers, producer } = ran[0]!;
  await apply(({ outbox }) => outbox.setTimer(timer(9)));
  // A handler of 0.13.0 passes on the header with the others.
  await consumer.route("remind").accept({ producer, id: "passed on", headers, json: "passed on" });
  await consumer.route("remind").accept({ producer: ">x", id: target.id, headers, json: "foreign" });
  assert.deepEqual((await pass("1h")).toSorted(), ["foreign", "passed on"]);
  hooks.onReminder = ({ outbox }, message) =>
    message.json() === 9
      ? void outbox.send({ ...timer(1), id: "next", headers: { ...message.headers } })
      : undefined;
  assert.deepEqual(await pass("11h"), [9, 1]);
});
