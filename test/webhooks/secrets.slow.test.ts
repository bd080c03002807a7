// No credential of a request is stored, and no handler takes its absence for a fact.
import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import { formats, quarantine, sql, type Message, type RouteDefinition } from "../../src/index.ts";
import { until } from "../support/wait.ts";
import { by, fail, vendorShop } from "./kept-support.ts";

const token = "q7Lm2Xv9Rk4Tz8Wp";
const format = formats.json({ producer: "vendor", idPath: "/id", keyPath: "/key" });
const withTokens = (body: unknown, headers = {}) =>
  new Request(`http://localhost/in?shop=7&Access%5FToken=${token}&sig=${token}&api_key=${token}`, {
    method: "POST",
    body: typeof body === "string" ? body : JSON.stringify(body),
    headers: {
      "X-Gitlab-Token": token,
      "x-hook-secret": token,
      "x-password": token,
      "x-auth": token,
      "x-functions-key": token,
      "x-webhook-key": token,
      "x-client-key": token,
      "x-app-key": token,
      "x-private-key": token,
      "x-own": token,
      authorization: token,
      "x-original-uri": `/in?token=${token}`,
      "x-event-key": "order:paid",
      ...headers,
    },
  });

async function hook(t: test.TestContext, route: Partial<RouteDefinition>, webhook = {}) {
  const own = { verify: false as const, keepFailed: true, secretHeaders: ["X-Own", "sig"], ...webhook };
  const place = await vendorShop(
    t,
    { format, webhook: own, ...route },
    { destinations: { log: { deliver: fail } } },
  );
  const one = place.replica();
  const status = async (body: unknown, headers = {}) =>
    (await one.consumer.route("a" as never).fetch(withTokens(body, headers))).status;
  return { ...place, ...one, status };
}

async function tablesWith(pool: pg.Pool, text: string) {
  const tables =
    "select oid::regclass::text as name from pg_class where relnamespace = 'inbox'::regnamespace and relkind = 'r'";
  const found: string[] = [];
  for (const { name } of (await pool.query<{ name: string }>(tables)).rows) {
    const patterns = [`%${text}%`, `%${Buffer.from(text).toString("hex")}%`];
    if ((await pool.query(`select from ${name} t where t::text like any ($1)`, [patterns])).rowCount)
      found.push(name);
  }
  return found;
}

test("no table has a token, whether its webhook is applied, waits, is in quarantine or cannot be read", async (t) => {
  const handler: RouteDefinition["handler"] = ({ id, headers }: Message, { outbox }) => {
    if (id === "fails") fail();
    if (id === "rejected") return quarantine("There is no such project.");
    return void outbox.send({ destination: "log", json: headers } as never);
  };
  const { status, pool, admin, logged } = await hook(t, { handler, history: "7d", deadLetters: "log" });
  const statuses: number[] = [];
  for (const body of [{ id: "ok" }, { id: "ok", other: 1 }, { id: "fails" }, { id: "rejected" }, "{", {}])
    statuses.push(await status(body));
  assert.deepEqual([statuses, await admin.countQuarantine()], [[204, 202, 500, 202, 202, 202], 4]);
  assert.deepEqual([await tablesWith(pool, token), logged.join().includes(token)], [[], false]);
  assert.ok((await tablesWith(pool, "order:paid")).length > 1);
  assert.ok((await tablesWith(pool, "shop=7")).length > 0);
});

test("the entry for a flood of conflicts has no token", async (t) => {
  const { status, pool, admin } = await hook(t, { format: formats.cloudevents() });
  const events = Array.from({ length: 15 }, (_, n) => ({
    specversion: "1.0",
    id: "1",
    source: "s",
    type: "t",
    data: n,
  }));
  assert.equal(await status(events, { "content-type": "application/cloudevents-batch+json" }), 202);
  assert.deepEqual([await admin.countQuarantine(), await tablesWith(pool, token)], [1, []]);
});

test("a request with an Idempotency-Key stores no token, and another token is another request", async (t) => {
  const webhook = { principal: () => ({ producer: "p" }), keepFailed: undefined };
  const handler = ({ id }: Message) => (id === "rejected" ? quarantine("no") : undefined);
  const { status, pool, consumer } = await hook(t, { format: "idempotency-key", handler }, webhook);
  const keyed = (key: string) => ({ "idempotency-key": `"${key}"` });
  const other = new Request("http://localhost/in?token=other", {
    method: "POST",
    body: "{}",
    headers: keyed("k"),
  });
  assert.deepEqual(
    [await status({}, keyed("k")), await status({}, keyed("k")), await status({}, keyed("rejected"))],
    [204, 204, 202],
  );
  assert.deepEqual(
    [(await consumer.route("a" as never).fetch(other)).status, await tablesWith(pool, token)],
    [422, []],
  );
});

const readers: Record<string, (message: Message, request: Request) => unknown> = {
  "a header of the request": (_, request) => request.headers.get("X-Gitlab-Token"),
  "a header of the message": ({ headers }) => headers["x-gitlab-token"],
  "a copy of the headers": (_, request) => Object.fromEntries(request.headers)["x-gitlab-token"],
  "new Headers": (_, request) => new Headers(request.headers).get("x-gitlab-token"),
  "a loop over the names": (_, { headers }) =>
    [...headers.keys()].filter((name) => name === "x-gitlab-token").map((name) => headers.get(name)),
  "the URL": (_, request) => new URL(request.url).searchParams.get("api_key"),
};

for (const [name, read] of Object.entries(readers))
  test(`a handler that reads a token in ${name} never runs without it, and its sender gets errors until a repeat is applied`, async (t) => {
    let isMended = false;
    const handler: RouteDefinition["handler"] = (message: Message, { request }) => {
      const value = String(read(message, request!));
      return isMended ? sql`insert into booking (entry) values (${value})` : fail();
    };
    const { status, start, waiting, admin, bookings, replica } = await hook(t, { handler });
    const service = await start();
    const statuses: number[] = [];
    for (let n = 0; n < 7; n++) statuses.push(await status({ id: `${n}`, key: `${n}` }));
    isMended = true;
    await until(waiting, (rows) => rows.every(({ error }) => error?.includes("is not stored")));
    await admin.pause("shop", by);
    // A new process reads the pause at once.
    const other = replica().consumer.route("a" as never);
    statuses.push((await other.fetch(withTokens({ id: "0", key: "0" }))).status);
    await service.stop();
    await admin.resume("shop", by);
    assert.deepEqual([new Set(statuses), await bookings()], [new Set([500]), []]);
    assert.deepEqual([await status({ id: "0", key: "0" }), await bookings()], [204, [token]]);
  });

test("a repeat applies a webhook whose handler needs its token, although a worker has tried it", async (t) => {
  let calls = 0;
  const handler = ({ headers }: Message) =>
    calls++ === 0 ? fail() : sql`insert into booking (entry) values (${headers["x-gitlab-token"]!})`;
  const { status, runDue, bookings, admin } = await hook(t, { handler });
  assert.equal(await status({ id: "1" }), 500);
  await runDue();
  assert.deepEqual(
    [calls, await admin.countQuarantine(), await status({ id: "1" }), await bookings()],
    [2, 0, 204, [token]],
  );
});

test("a webhook that got 202 and lacks its token goes to quarantine, and a redelivery applies it", async (t) => {
  const handler = ({ headers }: Message) =>
    sql`insert into booking (entry) values (${headers["x-gitlab-token"]!})`;
  const { status, pause, replica, bookings, admin } = await hook(t, { handler });
  await pause();
  assert.equal(await status({ id: "1" }), 202);
  await admin.resume("shop", by);
  const other = replica();
  await other.runDue();
  assert.deepEqual(
    (await admin.listQuarantine({})).map(({ code }) => code),
    ["not-stored"],
  );
  const again = await other.consumer.route("a" as never).fetch(withTokens({ id: "1" }));
  assert.deepEqual([again.status, await bookings(), await admin.countQuarantine()], [204, [token], 0]);
});

test("a stored webhook keeps the names in notSecret, and the header that its format reads", async (t) => {
  let calls = 0;
  const handler: RouteDefinition["handler"] = ({ id, headers }: Message, { request }) => {
    if (calls++ === 0) fail();
    const read = [
      id,
      headers["x-delivery-token"],
      request!.headers.get("x-page-token"),
      new URL(request!.url).search,
    ];
    return sql`insert into booking (entry) values (${read.join(" ")})`;
  };
  const route = { handler, format: formats.header({ producer: "vendor", idHeader: "x-delivery-token" }) };
  const { consumer, runDue, bookings } = await hook(t, route, { notSecret: ["X-Page-Token", "page_token"] });
  const headers = { "x-delivery-token": "d1", "x-page-token": "p1" };
  await consumer
    .route("a" as never)
    .fetch(new Request("http://localhost/?page_token=p2", { method: "POST", body: "{}", headers }));
  await runDue();
  assert.deepEqual(await bookings(), ["d1 d1 p1 ?page_token=p2"]);
});

test("the token of a broker's message stays stored for its handler, and is hidden from operators", async (t) => {
  const { consumer, admin, pool } = await hook(t, { handler: () => quarantine("no") });
  await consumer
    .route("a" as never)
    .process({ producer: "vendor", id: "1", json: {}, headers: { "x-api-token": token } });
  const [entry] = await admin.listQuarantine({});
  assert.ok(!JSON.stringify(await admin.show(entry!.id)).includes(token));
  assert.deepEqual(await tablesWith(pool, token), ["inbox.waiting"]);
});

for (const way of ["process", "accept"] as const)
  test(`the history of a webhook's route keeps no token of a message from ${way}`, async (t) => {
    const { replica, pool, booked } = await vendorShop(t, { history: "7d" });
    const { consumer, runDue } = replica();
    const headers = { "x-access-token": "t0ps3cret", region: "north" };
    await consumer.route("a" as never)[way]({ producer: "vendor", id: "1", json: {}, headers });
    await runDue();
    await booked(1);
    const { rows } = await pool.query<{ kept: string }>(
      "select headers::text as kept from inbox.inbox_history",
    );
    assert.match(rows[0]!.kept, /north/);
    assert.doesNotMatch(rows[0]!.kept, /t0ps3cret/);
  });
