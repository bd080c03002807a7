import assert from "node:assert/strict";
import test from "node:test";
import pg from "pg";
import { doctor } from "../../src/doctor/doctor.ts";
import {
  createAdmin,
  defineConsumer,
  formats,
  postgres,
  type MessageHandler,
  type Route,
} from "../../src/index.ts";
import { standardWebhooks } from "../../src/senders.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { books, message, quietly, secret, shop } from "../consumer/support.ts";
import { memoryBroker } from "../inbox/many-schemas/support.ts";
import { gate, until } from "../support/wait.ts";
import { resultOf } from "../support/failed-call.ts";

const ann = { by: "ann", why: "wrong amounts" };
const wrong = { consumer: "shop", route: "wrong" };
const other = { handler: books("other") };
const acceptMany = (route: Route, prefix: string, count: number) =>
  Promise.all(
    Array.from({ length: count }, (_, i) => route.accept(message(`${prefix}${i}`, `${prefix} ${i % 200}`))),
  );
const ofRoute = (all: readonly string[], route: string) => all.filter((one) => one.startsWith(route));

for (const [tenants, pausedIn] of [
  [[], "inbox"],
  [["a"], "inbox"],
  [["a"], "tenant_a"],
] as const)
  test(`a route that is paused in ${pausedIn} runs nothing by any way in, and loses nothing, with ${tenants.length} tenants' schemas`, async (t) => {
    const { options, closing, pool, bookings, booked } = await shop(t, tenants);
    const broker = memoryBroker();
    const consumer = closing(
      defineConsumer({
        ...options,
        ...(tenants.length > 0 && { schema: () => "tenant_a" }),
        routes: {
          wrong: {
            format: formats.json({ producer: "shop", idPath: "/id" }),
            source: ({ identity }) => ({ ...broker.source, format: identity }),
            handler: books("wrong"),
          },
          hooks: { webhook: standardWebhooks({ secret }), handler: books("wrong") },
          other,
        },
      }),
    );
    const service = await consumer.start(quietly);
    const route = consumer.route("wrong");
    await route.process(message("before"));
    if (pausedIn !== "inbox")
      await until(async () => (await pool.query("select from tenant_a.declared_route")).rowCount);
    const admin = createAdmin({ store: postgres(pool, { schema: pausedIn }) });
    await admin.pause({ route: "hooks" }, ann);
    assert.deepEqual(
      [await admin.pause({ route: "wrong" }, ann), await admin.pause(wrong, ann)],
      [true, false],
    );
    const refused = await until(
      () => route.process(message("before")).catch(resultOf),
      ({ settle }) => settle === "retry",
    );
    assert.match(
      String(refused.error),
      /The route wrong of "shop" is paused.*inbox resume shop --route wrong/,
    );

    const request = signedRequests({
      scheme: "standard-webhooks",
      secret,
      id: "hook",
      json: { type: "paid" },
    })();
    assert.equal((await consumer.route("hooks").fetch(request)).ok, true);
    broker.send([message("delivered")]);
    assert.equal((await route.accept(message("accepted"))).outcome, "stored");
    await consumer.route("other").process(message("called"));
    await consumer.route("other").accept(message("stored"));
    assert.deepEqual(await booked(3), ["wrong: before", "other: called", "other: stored"]);
    const { status, runs } = await service.health();
    assert.deepEqual([status, runs["other"]?.paused], ["ok", false]);
    const holder = createAdmin({
      store: postgres(pool, { schema: tenants.length > 0 ? "tenant_a" : "inbox" }),
    });
    assert.deepEqual(await holder.stuck({ afterMs: 0 }), []);

    await admin.pause("shop", ann);
    await admin.resume("shop", ann);
    await until(
      () => consumer.route("other").process(message("later")).catch(resultOf),
      ({ settle }) => settle === "ack",
    );
    assert.deepEqual(ofRoute(await bookings(), "wrong"), ["wrong: before"]);
    await admin.resume(wrong, ann);
    await admin.resume({ route: "hooks" }, ann);
    assert.deepEqual(
      ofRoute(await booked(7), "wrong").sort(),
      ["accepted", "before", "delivered", "hook"].map((id) => `wrong: ${id}`),
    );
  });

test("a route that is paused in the middle of a backlog gives its slots to the other routes, and keeps its order", async (t) => {
  const { options, closing, admin, pool, bookings, booked } = await shop(t);
  const [begun, mayEnd] = [gate(), gate()];
  const handler: MessageHandler = async (one, context) => {
    begun.open();
    await mayEnd.opened;
    return books("wrong")(one, context);
  };
  const consumer = closing(defineConsumer({ ...options, routes: { wrong: { handler, lanes: 1 }, other } }));
  await acceptMany(consumer.route("wrong"), "w", 600);
  const service = await consumer.start(quietly);
  await begun.opened;
  await admin.pause(wrong, ann);
  await until(async () => (await service.health()).runs["wrong"]?.paused);
  mayEnd.open();
  // A key keeps its order across routes, so this message waits. The next ones only need the same slots.
  await consumer.route("other").accept(message("last", "w 199"));
  await acceptMany(consumer.route("other"), "o", 200);
  await until(async () => ofRoute(await bookings(), "other").length === 200);
  // The parked key is due until a worker has looked at it. The backlog would be overdue for good.
  await until(async () => (await admin.stuck({ afterMs: 0 })).length === 0);
  assert.equal(ofRoute(await bookings(), "wrong").length, 1);
  assert.equal((await pool.query("select from inbox.waiting where attempts + deferrals > 0")).rowCount, 0);

  await admin.resume(wrong, ann);
  const numbers = ofRoute(await booked(801), "wrong").map((one) => Number(one.slice("wrong: w".length)));
  assert.deepEqual(
    numbers.toSorted((a, b) => (a % 200) - (b % 200)),
    numbers.toSorted((a, b) => (a % 200) - (b % 200) || a - b),
  );
  assert.equal(new Set(numbers).size, 600);
  const all = await bookings();
  const ofKey = ["wrong: w199", "wrong: w399", "wrong: w599"].map((one) => all.indexOf(one));
  assert.ok(all.indexOf("other: last") > Math.max(...ofKey));
});

test("a scheduled call leaves a paused route alone, also after the route is renamed", async (t) => {
  const { options, closing, admin, bookings } = await shop(t);
  const first = closing(
    defineConsumer({ ...options, routes: { wrong: { handler: books("wrong") }, other } }),
  );
  await first.runDue({ timeLimitMs: 60_000 });
  await first.route("wrong").accept(message("w"));
  await admin.pause(wrong, ann);
  const routes = { renamed: { formerNames: ["wrong"], handler: books("renamed") }, other };
  const second = closing(defineConsumer({ ...options, routes }));
  await second.route("other").accept(message("o"));
  assert.equal((await second.runDue({ timeLimitMs: 60_000 })).nextDueInMs, undefined);
  assert.deepEqual(await bookings(), ["other: o"]);
  assert.deepEqual(
    (await admin.pausedParts()).map(({ route }) => route),
    ["renamed"],
  );
  await admin.resume({ route: "renamed" }, ann);
  await closing(second.with({})).runDue({ timeLimitMs: 60_000 });
  assert.deepEqual(await bookings(), ["other: o", "renamed: w"]);
});

test("the backlog of a paused route is not stuck, and hides nothing that is", async (t) => {
  const { options, closing, admin, store, pool } = await shop(t);
  const consumer = closing(
    defineConsumer({ ...options, routes: { wrong: { handler: books("wrong") }, other } }),
  );
  await consumer.runDue({ timeLimitMs: 60_000, everyMs: 1_000 });
  await pool.query(
    "insert into inbox.worker (id, queue, lease_until) values (gen_random_uuid(), 'shop', now() + interval '1 hour')",
  );
  await acceptMany(consumer.route("wrong"), "w", 200);
  const age = (): Promise<unknown> =>
    pool.query("update inbox.waiting set stored_at = stored_at - interval '2 hours'");
  const stuck = async (afterMs?: number) => (await admin.stuck({ afterMs })).flatMap(({ routes }) => routes);
  await pool.query(
    `insert into inbox.source (consumer, source, route, every_ms, advanced_at) values ('shop', 'kafka:wrong', 'wrong', 1000, now() - interval '1 hour')`,
  );
  const codes = async () =>
    (await doctor(store)).map(({ code }) => code).filter((code) => /paused|overdue|stalled/.test(code));
  await age();
  assert.deepEqual([await stuck(), await codes()], [["wrong"], ["overdue", "source-stalled"]]);
  await admin.pause(wrong, ann);
  assert.deepEqual([await stuck(), await codes()], [[], ["part-paused"]]);
  await consumer.route("other").accept(message("o", "another key"));
  await age();
  assert.deepEqual(await stuck(), ["other"]);
  await admin.resume(wrong, ann);
  assert.deepEqual(await stuck(), ["other"]);
  assert.deepEqual(
    await until(
      () => stuck(0),
      ({ length }) => length > 0,
    ),
    ["wrong"],
  );
});

test("a consumer is not failing because of a route that is paused", async (t) => {
  const { options, closing, admin } = await shop(t);
  const handler = (): never => assert.fail("no rates");
  const consumer = closing(defineConsumer({ ...options, routes: { wrong: { handler }, other } }));
  const service = await consumer.start(quietly);
  await acceptMany(consumer.route("wrong"), "w", 40);
  await until(async () => (await admin.consumers())[0]?.failingRoutes?.[0] === "wrong");
  await admin.pause(wrong, ann);
  assert.equal((await admin.consumers())[0]?.state, "running");
  await until(async () => (await service.health()).status === "ok");
});

test("a call that has waited for a connection learns of the pause in its own transaction", async (t) => {
  const { options, closing, admin, url, bookings } = await shop(t);
  const pool = new pg.Pool({ connectionString: url, max: 1 });
  const routes = { wrong: { handler: books("wrong") }, other };
  const consumer = closing(defineConsumer({ ...options, pool: () => pool, routes }));
  await consumer.runDue({ timeLimitMs: 60_000 });
  await consumer.route("wrong").process(message("before"));
  const client = await pool.connect();
  const calls = (["wrong", "other"] as const).map((name) =>
    consumer.route(name).process(message(name)).catch(resultOf),
  );
  await admin.pause(wrong, ann);
  const pausedAt = performance.now();
  await until(() => performance.now() - pausedAt > 2_000);
  client.release();
  assert.deepEqual(
    (await Promise.all(calls)).map(({ settle }) => settle),
    ["retry", "ack"],
  );
  assert.deepEqual(await bookings(), ["wrong: before", "other: other"]);
});
