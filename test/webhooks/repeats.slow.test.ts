// The copy of a webhook takes nothing from its sender: neither an attempt nor an answer.
import assert from "node:assert/strict";
import test from "node:test";
import {
  createAdmin,
  idempotent,
  ids,
  PermanentError,
  sent,
  type MessageHandler,
  type RouteDefinition,
} from "../../src/index.ts";
import { tuning } from "../../src/util/tuning.ts";
import { gate, until } from "../support/wait.ts";
import { by, fail, senders, vendorShop } from "./kept-support.ts";

const refuse = () => new Response(null, { status: 403 });

test("a refusal never becomes a 2xx, for many callers or for one", async (t) => {
  const { replica, state } = await vendorShop(t);
  state.trouble = (id) => (id === "99" ? undefined : refuse());
  const one = replica();
  await one.start();
  const statuses = [...(await one.statuses(1, 12, (n) => `user ${n}`)), ...(await one.statuses(13, 24))];
  assert.deepEqual([new Set(statuses), await one.status(99)], [new Set([403]), 204]);
});

test("the repeat of a webhook that was stored with 202 runs at once", async (t) => {
  const { replica, pause, admin, bookings, waiting } = await vendorShop(t);
  await pause();
  assert.equal(await replica().status(1), 202);
  await admin.resume("shop", by);
  assert.deepEqual([await replica().status(1), await bookings(), await waiting()], [204, ["a1"], []]);
});

test("repeats that come in another order are applied in the order of their first deliveries", async (t) => {
  const { replica, state, bookings } = await vendorShop(t, { retry: { delayMs: 600_000 } });
  const one = replica();
  await one.runDue();
  state.trouble = fail;
  assert.deepEqual(await one.statuses(1, 3), [500, 500, 500]);
  state.trouble = undefined;
  assert.deepEqual([await one.status(3), await one.status(1)], [202, 204]);
  await one.runDue();
  assert.deepEqual(await bookings(), ["a1", "a2", "a3"]);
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
  assert.equal(await replica().status(9, { key: "user 8" }), 403);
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
  // Both routes store one id at once. On a busy machine, the second would stop waiting for the first's commit, and answer 503.
  const patient: object = { [tuning]: { claimLockTimeoutMs: 30_000 } };
  const { replica, pause, state, admin, booked, waiting } = await vendorShop(
    t,
    { protect: idempotent() },
    patient,
  );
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

test("refusals, returned or thrown, are no reason to answer an error with 202, also on another replica", async (t) => {
  const { replica, state } = await vendorShop(t);
  const one = replica();
  await one.start();
  // eslint-disable-next-line @typescript-eslint/prefer-promise-reject-errors -- Some frameworks throw responses.
  state.trouble = () => Promise.reject(refuse());
  const statuses = await one.statuses(1, 7, String);
  state.trouble = fail;
  statuses.push(await one.status(8), await replica().status(9));
  state.trouble = refuse;
  assert.deepEqual(
    [...statuses, await one.status(10, { key: "10" })],
    [403, 403, 403, 403, 403, 403, 403, 500, 500, 403],
  );
});

test("a caller who comes again after a lost connection gets the handler's refusal", async (t) => {
  let calls = 0;
  const handler: MessageHandler = async (_, { tx }) => {
    if (calls++ === 0) await tx.query("select pg_terminate_backend(pg_backend_pid())");
    return refuse();
  };
  const one = (await vendorShop(t, { handler })).replica();
  await one.start();
  assert.deepEqual([await one.status(1), await one.status(1)], [503, 403]);
});

test("a route without ids leaves an event's id to a route that goes by it", async (t) => {
  const { replica, pause, admin, booked } = await vendorShop(t, {}, {}, { protect: idempotent() });
  await pause();
  const one = replica();
  await one.start();
  assert.deepEqual([await one.status(1, { to: "b" }), await one.status(1)], [202, 202]);
  await admin.resume("shop", by);
  assert.deepEqual((await booked(2)).sort(), ["a1", "b1"]);
});

test("without ids, a repeat is stored although its id is in the closed ledger, and its effect has the same id", async (t) => {
  let [calls, mails] = [0, 0];
  const handler: MessageHandler = async (_, { outbox, tx }) => {
    if (calls++ === 0) fail();
    await tx.query("insert into booking (entry) values ('ran')");
    outbox.send({ destination: "mail", json: {} });
  };
  const destinations = { mail: { deliver: () => sent(mails++) } };
  const { replica, pause, admin, pool, bookings } = await vendorShop(
    t,
    { protect: idempotent(), handler },
    { destinations },
  );
  assert.deepEqual([await replica().status(1), await replica().status(1)], [500, 204]);
  await pool.query("select inbox.rotate(0, 0, now())");
  assert.equal((await pool.query("select from inbox.message_closed")).rowCount, 1);
  await pause();
  assert.equal(await replica().status(1), 202);
  await admin.resume("shop", by);
  await replica().runDue();
  assert.deepEqual([await bookings(), mails], [["ran", "ran"], 1]);
});

test("without ids, the stored repeats of an event share its row in the history, which stays erased", async (t) => {
  const { replica, pause, admin, pool, bookings } = await vendorShop(t, {
    protect: idempotent(),
    history: "7d",
  });
  async function storeTwice() {
    await pause();
    assert.deepEqual([await replica().status(1), await replica().status(1)], [202, 202]);
    await admin.resume("shop", by);
    await replica().runDue();
    return (await pool.query<object>("select payload is null as erased from inbox.inbox_history")).rows;
  }
  assert.deepEqual(await storeTwice(), [{ erased: false }]);
  await admin.erase("shop", { tenant: "", producer: "vendor", id: "1" }, by);
  assert.deepEqual([await storeTwice(), (await bookings()).length], [[{ erased: true }], 4]);
});

test("without ids, erasing a key reaches the errors of each route's copy", async (t) => {
  const { replica, state, admin, pool } = await vendorShop(t, { protect: idempotent(), history: "7d" });
  const one = replica();
  const sendBoth = async () => [await one.status(1), await one.status(1, { to: "b" })];
  state.trouble = fail;
  assert.deepEqual(await sendBoth(), [500, 500]);
  state.trouble = undefined;
  assert.deepEqual(await sendBoth(), [204, 204]);
  await admin.eraseMatching("shop", { key: "k" }, by, { atMost: 9 });
  assert.deepEqual((await pool.query("select error from inbox.attempt")).rows, [
    { error: "erased" },
    { error: "erased" },
  ]);
});

test("without ids, erasing a text reaches each route's retried entry of quarantine, and no other", async (t) => {
  const { replica, pause, state, admin, pool } = await vendorShop(t, {
    protect: idempotent(),
    history: "7d",
  });
  state.trouble = () => Promise.reject(new PermanentError("There is no such account."));
  await pause();
  const one = replica();
  for (const to of ["a", "b"])
    for (const key of ["ann", "bob"]) await one.status(key, { to, key, note: `${key}@example.org` });
  await admin.resume("shop", by);
  await replica().runDue();
  state.trouble = undefined;
  await admin.decideMany("retry", {}, { ...by, expected: await admin.countQuarantine() });
  await replica().runDue();
  await admin.eraseMatching("shop", { text: "ann@example.org" }, by, { atMost: 9 });
  const entries =
    "select message_key as key, error = 'erased' as erased from inbox.quarantine order by message_id";
  const [ann, bob] = [
    { key: null, erased: true },
    { key: "bob", erased: false },
  ];
  assert.deepEqual((await pool.query(entries)).rows, [ann, ann, bob, bob]);
});

test("erasing an id reaches the history of repeats that were stored before the route had ids", async (t) => {
  const route: Partial<RouteDefinition> = { protect: idempotent(), history: "7d" };
  const { replica, pause, admin, pool } = await vendorShop(t, route);
  await pause();
  assert.deepEqual([await replica().status(1), await replica().status(1)], [202, 202]);
  Object.assign(route, { protect: ids(), ignore: () => true });
  await admin.resume("shop", by);
  await replica().runDue();
  await admin.erase("shop", { tenant: "", producer: "vendor", id: "1" }, by);
  assert.deepEqual((await pool.query("select distinct payload from inbox.inbox_history")).rows, [
    { payload: null },
  ]);
});

for (const [state, trouble] of [
  ["waits", fail],
  ["is in quarantine", () => Promise.reject(new PermanentError("There is no such account."))],
] as const)
  for (const search of [{ key: "bob" }, { text: "bob@example.org" }])
    test(`without ids, erasing by ${Object.keys(search).join()} spares another customer's event that has the same id and ${state}`, async (t) => {
      let isMended = false;
      const { replica, pause, retryNow, admin, pool } = await vendorShop(t, {
        protect: idempotent(),
        history: "7d",
        handler: ({ key }) => (key === "ann" && !isMended ? trouble() : new Response(`${key}@example.org`)),
      });
      await pause();
      for (const key of ["ann", "bob"]) await replica().status(1, { key, note: `${key}@example.org` });
      await admin.resume("shop", by);
      await replica().runDue();
      const keys = "select message_key as key from inbox.inbox_history order by handled_at";
      assert.deepEqual((await pool.query(keys)).rows, [{ key: "bob" }]);

      const plan = await admin.eraseMatching("shop", search, by, { dryRun: true });
      const done = await admin.eraseMatching("shop", search, by, { atMost: 1, discard: true });
      assert.deepEqual([plan.left, done.isComplete, done.erased.bodies], [[], true, 0]);

      isMended = true;
      await admin.decideMany("retry", {}, { ...by, expected: await admin.countQuarantine() });
      await retryNow();
      await replica().runDue();
      assert.deepEqual((await pool.query(keys)).rows, [{ key: null }, { key: "ann" }]);
    });

test("without ids, an erasure spares another customer's event with the same id and payload, and takes its own", async (t) => {
  const { replica, state, admin } = await vendorShop(t, { protect: idempotent(), history: "7d" });
  const route = replica().consumer.route("a" as never);
  const send = (id: string, key: string) => route.process({ producer: "vendor", id, key, payload: "{}" });
  const refuse = () => Promise.reject(new PermanentError("There is no such account."));
  state.trouble = refuse;
  await send("1", "bob");
  state.trouble = undefined;
  await admin.decideMany("retry", {}, { ...by, expected: 1 });
  await replica().runDue();
  await send("2", "bob");
  state.trouble = refuse;
  await send("1", "ann");
  await send("2", "bob");

  const { isComplete } = await admin.eraseMatching("shop", { key: "bob" }, by, { atMost: 2, discard: true });
  const open = await admin.listQuarantine({});
  assert.deepEqual([isComplete, open.map(({ key }) => key)], [true, ["ann"]]);
});

test("without ids, each of two webhooks that share an id can be repaired, and keeps that id", async (t) => {
  const payloadKey = { id: "k1", key: Buffer.alloc(32, 7) };
  const { replica, pause, state, admin, bookings } = await vendorShop(
    t,
    { protect: idempotent() },
    { payloadKeys: { current: () => payloadKey, byId: () => payloadKey } },
  );
  state.trouble = () => Promise.reject(new PermanentError("There is no such account."));
  await pause();
  for (const key of ["ann", "bob"]) await replica().status(1, { key });
  await admin.resume("shop", by);
  await replica().runDue();
  state.trouble = undefined;
  const sealing = createAdmin({ store: await replica().consumer.store() });
  for (const { id, key } of await admin.listQuarantine({}))
    await sealing.repair(id, { payload: JSON.stringify({ id: "1", key, note: "mended" }) }, by);
  await replica().runDue();
  assert.deepEqual([await bookings(), await admin.countQuarantine()], [["a1", "a1"], 0]);
});

for (const [sender, expected] of [
  ["repeats", [500, 500, 500, 500, 202, 202]],
  ["sends once", [202, 202]],
] as const)
  test(`without ids, a sender that ${sender} gets a final answer although an earlier delivery is in quarantine`, async (t) => {
    const route = { protect: idempotent(), webhook: senders[sender]({ secret: "s" }) };
    const { replica, pause, state, admin, waiting, pool } = await vendorShop(t, route);
    const one = replica();
    for (const trouble of [() => Promise.reject(new PermanentError("never")), fail]) {
      await pause();
      assert.equal(await replica().status(1), 202);
      await admin.resume("shop", by);
      state.trouble = trouble;
      await replica().runDue();
    }
    assert.equal(await admin.countQuarantine(), 1);
    assert.ok((await waiting()).some(({ state }) => state === "scheduled"));
    // Until then, the stored delivery keeps its place, and a repeat waits behind it without running.
    await pool.query("update inbox.waiting set last_failed_at = last_failed_at - interval '1 minute'");
    const statuses = [];
    while (statuses.length < expected.length) statuses.push(await one.status(1));
    assert.deepEqual(statuses, expected);
  });
