import assert from "node:assert/strict";
import test from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import {
  idempotent,
  PermanentError,
  quarantine,
  retryIn,
  type Message,
  type RouteContext,
} from "../../src/index.ts";
import { inTransaction } from "../outbox/support.ts";
import { gate, until } from "../support/wait.ts";
import { by, entries, fail, senders, vendorShop } from "./kept-support.ts";

const down = () => Promise.reject(Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" }));
const once = { webhook: senders["sends once"]({ secret: "s" }) };

for (const [name, route] of Object.entries({ ids: {}, idempotent: { protect: idempotent() } }))
  test(`with ${name}, a webhook waits behind what a pause has stored, also on another replica`, async (t) => {
    const { replica, pause, admin, state, booked } = await vendorShop(t, route);
    await pause();
    const first = replica();
    await first.start();
    assert.deepEqual(await first.statuses(1, 3), [202, 202, 202]);
    const [begun, goOn] = [gate(), gate()];
    state.trouble = (id) => (id === "1" ? (begun.open(), goOn.opened) : undefined);
    await admin.resume("shop", by);
    await begun.opened;
    const second = replica();
    const answers = [await second.status(4), await second.status(9, { key: "other" })];
    goOn.open();
    assert.deepEqual(
      [answers, await booked(5)],
      [
        [202, 204],
        ["a9", ...entries(1, 4)],
      ],
    );
    assert.equal(await second.status(5), 204);
  });

for (const [name, route, trouble] of [
  ["copies", {}, fail],
  ["copies that the handler has answered with 400", {}, () => new Response(null, { status: 400 })],
  ["webhooks that are sent once", once, fail],
  ["webhooks that have met a service that is down", once, down],
] as const)
  test(`after a broken release, ${name} are applied in order`, async (t) => {
    const { replica, state, booked, isIdle, retryNow } = await vendorShop(t, route);
    state.trouble = trouble;
    const broken = replica();
    const service = await broken.start();
    await broken.statuses(1, 12);
    await isIdle();
    await service.stop();
    state.trouble = undefined;
    await replica().start();
    // Probes may have met a refusal, and such a copy waits for its sender again.
    if (name.includes("400")) await retryNow();
    assert.deepEqual(await booked(12), entries(1, 12));
  });

test("a handler that begins to work while it is probed gets its key's webhooks in order", async (t) => {
  const { replica, state, booked } = await vendorShop(t, once);
  let failures = 0;
  // The first webhook has just failed, so a later one is the first to find the handler working.
  state.trouble = (id) => {
    if (failures > 30 && id === "1") state.trouble = undefined;
    return (failures++, fail());
  };
  const one = replica();
  await one.start();
  await one.statuses(1, 12);
  assert.deepEqual(await booked(12), entries(1, 12));
});

for (const [name, trouble] of Object.entries({
  "five bad ones in a row": fail,
  "a host that never answers": down,
}))
  for (const lanes of [1, undefined])
    test(`${name} cannot block the only key of a route${lanes ? " with one lane" : ""}`, async (t) => {
      const { replica, state, booked, isIdle, waiting } = await vendorShop(t, { ...once, lanes });
      state.trouble = (id) => (Number(id) <= 6 ? trouble() : undefined);
      const one = replica();
      await one.start();
      await one.statuses(1, 6);
      await isIdle();
      await one.statuses(7, 8);
      assert.deepEqual(await booked(2), entries(7, 8));
      assert.equal((await waiting()).length, 6);
    });

for (const host of ["start", "runDue"] as const)
  test(`after an outage, a new webhook follows those whose sender got an error, with ${host}`, async (t) => {
    const { replica, state, booked, retryNow } = await vendorShop(t);
    const one = replica();
    await one[host]();
    state.trouble = down;
    assert.equal((await one.statuses(1, 3))[0], 500);
    state.trouble = undefined;
    await one.status(4);
    if (host === "runDue") await retryNow().then(one.runDue);
    assert.deepEqual(await booked(4), entries(1, 4));
  });

test("a webhook that fails by itself, or has asked for a delay, is passed", async (t) => {
  for (const route of [{}, once]) {
    const { replica, state, booked } = await vendorShop(t, route, { retry: { delayMs: 500 } });
    state.trouble = (id) => (id === "1" ? fail() : id === "2" ? retryIn(3_600_000) : undefined);
    const one = replica();
    await one.start();
    // A sender that got 202 will not repeat the first webhook, so the third waits for its first retries.
    assert.equal((await one.statuses(1, 3))[2], route === once ? 202 : 204);
    assert.deepEqual(await booked(1), ["a3"]);
  }
});

test("a copy that no worker has tried goes before a later stored webhook, unless it has asked for a delay", async (t) => {
  const { replica, pause, state, admin, bookings } = await vendorShop(t);
  state.trouble = (id) => (id === "1" ? fail() : retryIn(3_600_000));
  assert.deepEqual(await replica().statuses(1, 2), [500, 503]);
  state.trouble = undefined;
  await pause();
  await replica().status(3);
  await admin.resume("shop", by);
  await replica().runDue();
  assert.deepEqual(await bookings(), ["a1", "a3"]);
});

test("nothing waits behind a webhook that nothing will apply, or in another route", async (t) => {
  const { replica, admin, bookings } = await vendorShop(t);
  await replica().status(0);
  await admin.pause("shop", by);
  assert.equal(await replica().status(1), 503);
  await admin.resume("shop", by);
  const one = replica();
  assert.deepEqual(
    [await one.status(2), await one.status(3, { to: "b" }), await one.status(1)],
    [204, 204, 204],
  );
  assert.deepEqual(await bookings(), ["a0", "a2", "b3", "a1"]);
});

for (const [name, route, tables] of [
  ["is sent once", once, "migration message waiting slot decision"],
  ["is sent once", once, "waiting"],
  ["leaves a copy", {}, "message"],
] as const)
  test(`a webhook that ${name} is kept while its tenant's schema has locks on ${tables}, and stays in order`, async (t) => {
    const { replica, pool, booked } = await vendorShop(t, route, { schema: () => "tenant_a" });
    const one = replica();
    await one.start();
    assert.equal(await one.status(1), 204);
    const lock = await pool.connect();
    try {
      await lock.query(
        `begin; lock table ${tables
          .split(" ")
          .map((table) => `tenant_a.${table}`)
          .join()}`,
      );
      await one.statuses(2, 4);
      const kept = "select 'a' || message_id from inbox.waiting union select entry from booking";
      assert.equal((await pool.query(kept)).rowCount, 4);
    } finally {
      await lock.query("rollback").finally(() => lock.release());
    }
    // Nothing waits behind a copy.
    if (route !== once) await booked(4);
    await one.statuses(5, 6);
    assert.deepEqual(await booked(6), entries(1, 6));
  });

for (const [name, route] of Object.entries({ ids: {}, idempotent: { protect: idempotent() } }))
  for (const host of ["start", "runDue"] as const)
    test(`with ${name} and ${host}, webhooks that came while a tenant's schema was locked follow those that it had stored`, async (t) => {
      const { replica, pool, state, bookings, booked } = await vendorShop(
        t,
        { ...once, ...route },
        { schema: () => "tenant_a" },
      );
      const one = replica();
      state.trouble = down;
      await one.status(1);
      state.trouble = undefined;
      await pool.query(
        "update tenant_a.waiting set deferrals = 1, state = 'scheduled', due_at = now() + '1 hour'",
      );
      const lock = await pool.connect();
      try {
        await lock.query("begin; lock table tenant_a.waiting");
        await one.statuses(2, 3);
        await one.status(2, { note: name === "ids" ? "" : "another event" });
      } finally {
        await lock.query("rollback").finally(() => lock.release());
      }
      assert.deepEqual(await bookings(), []);
      await one[host]();
      assert.equal((await booked(1))[0], "a1");
      const expected = [...entries(1, 3), ...(name === "ids" ? [] : ["a2"])];
      assert.deepEqual(await booked(expected.length), expected);
    });

for (const [name, route] of Object.entries({ repeats: {}, "sends once": once }))
  test(`many webhooks of a sender that ${name} do not block the one that they need`, async (t) => {
    const { replica, state, booked, bookings } = await vendorShop(t, { ...route, lanes: 1 });
    state.trouble = async (id) => (id === "20" || (await bookings()).includes("a20") ? undefined : fail());
    const one = replica();
    await one.start();
    await one.statuses(1, 20);
    assert.equal((await booked(1))[0], "a20");
  });

test("a worker that only catches up for a repeat is no reason to accept another webhook", async (t) => {
  const { replica, state, pool } = await vendorShop(t, once);
  const [first, second] = [replica(), replica()];
  state.trouble = down;
  assert.deepEqual([await first.status(1, { key: "other" }), await first.status(2)], [500, 500]);
  await pool.query(
    "update inbox.waiting set deferrals = 1, state = 'scheduled', due_at = now() + '1 hour' where message_id = '2'",
  );
  const [begun, goOn] = [gate(), gate()];
  state.trouble = (id) => (id === "1" ? (begun.open(), goOn.opened) : undefined);
  const repeat = first.status(1, { key: "other" });
  // On a busy machine, the repeat may be answered before its worker begins.
  await Promise.race([begun.opened, repeat]);
  const status = await second.status(3).finally(goOn.open);
  await repeat;
  assert.equal(status, 204);
});

test("with many schemas, a burst is stored in order and in few transactions", async (t) => {
  const { replica, pause, pool } = await vendorShop(t, {}, { schema: () => "tenant_a" });
  await pause();
  const one = replica();
  await one.start();
  await Promise.all(
    Array.from({ length: 100 }, (_, i) => one.status(i + 1, { key: i < 50 ? "k" : `k${i}` })),
  );
  const { rows } = await pool.query<{ entry: string; tx: string }>(
    "select 'a' || message_id as entry, xmin::text as tx from tenant_a.waiting order by position",
  );
  assert.deepEqual(
    rows.map(({ entry }) => entry).filter((entry) => entries(1, 50).includes(entry)),
    entries(1, 50),
  );
  assert.ok(new Set(rows.map(({ tx }) => tx)).size < 50);
  assert.equal(rows.length, 100);
});

for (const [name, lack] of Object.entries({
  fail,
  "answer 404": () => new Response(null, { status: 404 }),
  "ask for quarantine": () => quarantine("no such row"),
  "fail for good": () => Promise.reject(new PermanentError("no such row")),
}))
  test(`webhooks that ${name} on trial use no attempt, and keep their places`, async (t) => {
    const { replica, state, booked, waiting, retryNow } = await vendorShop(t, once);
    state.trouble = (id) => (id === "1" ? down() : lack());
    const one = replica();
    const service = await one.start();
    await one.statuses(1, 4);
    await until(waiting, (rows) => rows.every(({ code }) => code !== undefined));
    await service.stop();
    assert.deepEqual(
      (await waiting()).map(({ attempts, code }) => [attempts, code]),
      Array(4).fill([0, "handler-failed"]),
    );
    state.trouble = undefined;
    await retryNow();
    await replica().start();
    assert.deepEqual(await booked(4), entries(1, 4));
  });

test("with a schedule, webhooks that wait for a timeout hold up later ones only until the next call", async (t) => {
  const { replica, state, bookings } = await vendorShop(t, once);
  state.trouble = (id) => (Number(id) <= 2 ? sleep(1_100).then(down) : undefined);
  const one = replica();
  await one.runDue();
  assert.deepEqual(await one.statuses(1, 3), [500, 202, 202]);
  await one.runDue();
  assert.deepEqual([await one.status(4), await bookings()], [204, ["a3", "a4"]]);
});

test("good webhooks pass more failing ones than a worker takes at once", async (t) => {
  const { replica, state, booked, pause, admin } = await vendorShop(t, once);
  state.trouble = (id) => (Number(id) <= 60 ? sleep(50).then(down) : undefined);
  await pause();
  const one = replica();
  await one.start();
  await one.statuses(1, 62);
  await admin.resume("shop", by);
  assert.deepEqual(await booked(2), entries(61, 62));
});

const refuse = () => new Response(null, { status: 403 });

test("a webhook that a tenant's lock has failed keeps its place, and its repeat gets the handler's refusal", async (t) => {
  const { replica, state, pool } = await vendorShop(t, {}, { schema: () => "tenant_a" });
  const one = replica();
  assert.equal(await one.status(1), 204);
  await one.runDue();
  state.trouble = refuse;
  const lock = await pool.connect();
  await lock.query("begin; lock table tenant_a.message");
  const answers = [await one.status(2).finally(() => lock.query("rollback").finally(() => lock.release()))];
  answers.push(await one.status(3));
  await one.runDue();
  assert.deepEqual([...answers, await one.status(2)], [503, 202, 403]);
});

test("a lock on the default schema's queue stops no tenant", async (t) => {
  const { replica, state, pool } = await vendorShop(t, once, { schema: () => "tenant_a" });
  const one = replica();
  await one.start();
  assert.equal(await one.status(1), 204);
  state.trouble = (id) => (id === "3" ? fail() : undefined);
  const lock = await pool.connect();
  await lock.query("begin; lock table inbox.waiting");
  const answers = await one
    .statuses(2, 3)
    .finally(() => lock.query("rollback").finally(() => lock.release()));
  assert.deepEqual(answers, [204, 202]);
});

test("a hook that stores nothing while its caller waits is not stored behind a message", async (t) => {
  const webhook = senders.repeats({ secret: "s", keepFailed: false, storeAfterMs: 7_200_000 });
  const { replica, state } = await vendorShop(t, { webhook });
  const one = replica();
  await one.runDue();
  await one.consumer.route("a" as never).accept({ producer: "vendor", id: "1", key: "k", json: {} });
  state.trouble = refuse;
  assert.equal(await one.status(2), 403);
});

for (const [name, sender] of Object.entries(senders))
  test(`a paused route without a worker does not deny that it stores the webhook of a sender that ${name}`, async (t) => {
    const { replica, admin, waiting, logged } = await vendorShop(t, { webhook: sender({ secret: "s" }) });
    await replica().status(1);
    await admin.pause("shop", by);
    assert.equal(await replica().status(2), 503);
    assert.equal((await waiting()).length, 1);
    assert.match(logged.join(), /cannot be acknowledged yet, because no worker would apply it/);
    assert.doesNotMatch(logged.join(), /not (be )?stored/);
  });

for (const way of ["accept", "acceptInTransaction"] as const)
  test(`a message from ${way} is no webhook on a webhook's route: it has no request, and keeps its order`, async (t) => {
    const runs: [string, Request | undefined][] = [];
    const handler = ({ id }: Message, { request }: RouteContext) => {
      runs.push([id, request]);
      return id === "1" ? quarantine("not yet") : undefined;
    };
    const { replica, pool } = await vendorShop(t, { handler });
    const { consumer, runDue } = replica();
    const route = consumer.route("a" as never);
    for (const id of ["1", "2"]) {
      const message = { producer: "vendor", id, key: "k", json: {} };
      await (way === "accept"
        ? route.accept(message)
        : inTransaction(pool, (tx) => route.acceptInTransaction(tx, message)));
    }
    await runDue();
    assert.deepEqual(runs, [["1", undefined]]);
  });

test("nor is a stored message that a handler passes on to a webhook's route", async (t) => {
  const runs: [string, Request | undefined][] = [];
  const handler = ({ id }: Message, { request }: RouteContext) => {
    runs.push([id, request]);
    return id === "1" ? quarantine("not yet") : undefined;
  };
  const to = (await vendorShop(t, { handler })).replica();
  const passOn = async (one: Message) => void (await to.consumer.route("a" as never).accept(one));
  const from = (await vendorShop(t, { handler: passOn })).replica();
  for (const id of ["1", "2"])
    await from.consumer.route("a" as never).accept({ producer: "vendor", id, key: "k", json: {} });
  await from.runDue();
  await to.runDue();
  assert.deepEqual(runs, [["1", undefined]]);
});
