// The copy of a webhook takes nothing from its sender: neither an attempt nor an answer.
import assert from "node:assert/strict";
import test from "node:test";
import { idempotent, PermanentError } from "../../src/index.ts";
import { gate, until } from "../support/wait.ts";
import { by, fail, vendorShop } from "./kept-support.ts";

const refuse = () => new Response(null, { status: 403 });

test("a refusal never becomes a 2xx, for many callers or for one", async (t) => {
  const { replica, state } = await vendorShop(t);
  state.trouble = (id) => (id === "99" ? undefined : refuse());
  const one = replica();
  await one.start();
  const statuses = [...(await one.statuses(1, 12, (n) => `user ${n}`)), ...(await one.statuses(13, 24))];
  assert.deepEqual([new Set(statuses), await one.status(99)], [new Set([500]), 204]);
});

test("a caller is refused again after the worker has refused what a pause had stored", async (t) => {
  const { replica, pause, state, admin, waiting } = await vendorShop(t);
  state.trouble = refuse;
  await pause();
  const one = replica();
  await one.start();
  await one.statuses(1, 8, (n) => `user ${n}`);
  await admin.resume("shop", by);
  await until(waiting, (rows) => rows.every(({ code }) => code !== undefined));
  assert.equal(await replica().status(9, { key: "user 8" }), 500);
});

for (const [name, route, trouble] of [
  ["its time limit", { retry: { maxElapsedMs: 3_600_000 } }, fail],
  ["a permanent error", {}, () => Promise.reject(new PermanentError("never"))],
] as const)
  test(`a repeat runs although the worker has given up on the copy for ${name}, unless an operator has decided`, async (t) => {
    const { replica, state, admin, pool, retryNow, bookings } = await vendorShop(t, route);
    const one = replica();
    state.trouble = fail;
    await one.statuses(1, 2, String);
    await pool.query("update inbox.attempt set at = at - interval '2 hours'");
    state.trouble = trouble;
    await retryNow().then(one.runDue);
    assert.equal(await admin.countQuarantine(), 2);
    await admin.decideMany("discard", { messageId: "2" }, { ...by, expected: 1 });
    state.trouble = undefined;
    assert.deepEqual(await one.statuses(1, 2, String), [204, 202]);
    assert.deepEqual([await bookings(), await admin.countQuarantine()], [["a1"], 0]);
  });

test("a sender has its five deliveries, although the worker has given up in between", async (t) => {
  const { replica, state, admin, retryNow } = await vendorShop(t);
  const one = replica();
  const statuses: number[] = [];
  while (statuses.length < 6) {
    state.trouble = fail;
    statuses.push(await one.status(1));
    state.trouble = () => Promise.reject(new PermanentError("never"));
    await retryNow().then(one.runDue);
  }
  assert.deepEqual([statuses, await admin.countQuarantine()], [[500, 500, 500, 500, 202, 202], 1]);
});

test("a repeat of what the worker has applied gets the handler's response, unless that is too large", async (t) => {
  const { replica, state, retryNow, waiting } = await vendorShop(t);
  const one = replica();
  state.trouble = fail;
  await one.statuses(1, 2, String);
  state.trouble = (id) => new Response(id === "1" ? "success" : "x".repeat(300_000));
  await retryNow().then(one.runDue);
  state.trouble = fail;
  const answer = await one.send(1, { key: "1" });
  assert.deepEqual(
    [await answer.text(), await one.status(2, { key: "2" }), await waiting()],
    ["success", 204, []],
  );
});

test("a repeat that meets another repeat at the copy is told to come again", async (t) => {
  const { replica, state, bookings } = await vendorShop(t);
  const [one, other] = [replica(), replica()];
  state.trouble = fail;
  await one.status(1);
  const [begun, goOn] = [gate(), gate()];
  state.trouble = () => (begun.open(), goOn.opened.then(fail));
  const first = one.status(1);
  await begun.opened;
  const meanwhile = await other.status(1);
  goOn.open();
  assert.deepEqual([await first, meanwhile], [500, 503]);
  state.trouble = undefined;
  assert.deepEqual([await other.status(1), await bookings()], [204, ["a1"]]);
});

test("without ids, each event of a pause runs the handler of each route, and erasing reaches all of them", async (t) => {
  const { replica, pause, state, admin, booked, waiting } = await vendorShop(t, { protect: idempotent() });
  const before = replica();
  state.trouble = fail;
  await before.status(7);
  state.trouble = undefined;
  await before.status(7);
  await pause();
  const one = replica();
  await one.start();
  for (const id of [7, 8])
    for (const note of ["paid", "refunded", "paid"])
      assert.deepEqual(await Promise.all(["a", "b"].map((to) => one.status(id, { to, note }))), [202, 202]);
  await admin.erase("shop", { tenant: "", producer: "vendor", id: "8" }, by, { discard: true });
  assert.equal((await waiting()).length, 6);
  await admin.resume("shop", by);
  assert.deepEqual((await booked(7)).sort(), ["a7", "a7", "a7", "a7", "b7", "b7", "b7"]);
});

test("without ids, each route has its own copy of an event, which only its own repeat removes", async (t) => {
  const { replica, state, retryNow, bookings, waiting } = await vendorShop(t, { protect: idempotent() });
  const one = replica();
  state.trouble = fail;
  for (let i = 0; i < 2; i++)
    assert.deepEqual([await one.status(7), await one.status(7, { to: "b" })], [500, 500]);
  assert.equal((await waiting()).length, 2);
  state.trouble = undefined;
  assert.deepEqual([await one.status(7, { to: "b" }), (await waiting()).length], [204, 1]);
  await retryNow().then(one.runDue);
  assert.deepEqual([await bookings(), await waiting()], [["b7", "a7"], []]);
});
