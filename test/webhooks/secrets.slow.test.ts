// Only the named parts of a request are stored, and no handler takes the absence of another for a fact.
import assert from "node:assert/strict";
import test from "node:test";
import type pg from "pg";
import { inspect } from "node:util";
import { pubsubPush } from "../../src/brokers/pubsub/push.ts";
import { twilio } from "../../src/senders.ts";
import { signedRequests } from "../../src/testing/signed-request.ts";
import { twilio as twilioSender } from "../../src/message/senders/twilio.ts";
import {
  defineConsumer,
  formats,
  quarantine,
  sql,
  type Message,
  type RouteDefinition,
  type Webhook,
} from "../../src/index.ts";
import { by, fail, vendorShop } from "./kept-support.ts";

const token = "q7Lm2Xv9Rk4Tz8Wp";
const format = formats.json({ producer: "vendor", idPath: "/id", keyPath: "/key" });
const withTokens = (body: unknown, headers = {}) =>
  new Request(`http://localhost/in/${token}?shop=7&key=${token}&${token}`, {
    method: "POST",
    body: typeof body === "string" ? body : JSON.stringify(body),
    headers: {
      "X-Pin": token,
      authorization: token,
      cookie: token,
      "x-original-uri": `/in?key=${token}`,
      "x-event": "order:paid",
      traceparent: "00-1-2-01",
      ...headers,
    },
  });
const listed = { keepHeaders: ["X-Event"], keepUrl: { path: false, query: ["shop"] } };
const book = (value: unknown) => sql`insert into booking (entry) values (${String(value)})`;

async function hook(t: test.TestContext, route: Partial<RouteDefinition>, webhook = {}) {
  const own = { verify: false as const, keepFailed: true, ...webhook };
  const place = await vendorShop(
    t,
    { format, webhook: own, ...route },
    { destinations: { log: { deliver: fail } } },
  );
  const one = place.replica();
  const status = async (body: unknown, headers = {}) =>
    (await one.consumer.route("a" as never).fetch(withTokens(body, headers))).status;
  /** Retries the quarantine in a release whose webhook has these options too. */
  async function retryWith(more: object) {
    for (const { id } of await place.admin.listQuarantine({ status: "open" }))
      await place.admin.decide("retry", id, by);
    const routes = { a: { format, ...route, handler: route.handler!, webhook: { ...own, ...more } } };
    const fixed = place.closing(defineConsumer({ ...place.options, routes }));
    await fixed.runDue({ timeLimitMs: 120_000 });
    return fixed.route("a" as never);
  }
  const errors = async () =>
    (
      await place.pool.query<{ text: string }>(
        "select code || ': ' || error as text from inbox.quarantine where status = 'open'",
      )
    ).rows
      .map(({ text }) => text)
      .join();
  return { ...place, ...one, status, retryWith, errors };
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
  const { status, pool, admin, logged } = await hook(
    t,
    { handler, history: "7d", deadLetters: "log" },
    listed,
  );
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
  const other = new Request("http://localhost/in?key=other", {
    method: "POST",
    body: "{}",
    headers: keyed("k"),
  });
  assert.deepEqual(
    [await status({}, keyed("k")), await status({}, keyed("k")), await status({}, keyed("rejected"))],
    [204, 204, 422],
  );
  assert.deepEqual(
    [(await consumer.route("a" as never).fetch(other)).status, await tablesWith(pool, token)],
    [422, []],
  );
});

type Reader = (message: Message, request: Request) => unknown;
const booking = (read: Reader): Partial<RouteDefinition> => ({
  handler: (message: Message, { request }) => book(read(message, request!)),
});
const ofRequest: Reader = (_, request) => request.headers.get("X-Event");
const ofUrl: Reader = (_, request) => new URL(request.url).searchParams.get("shop");

for (const [name, read, line, value] of [
  ["a header of the request", ofRequest, 'keepHeaders: ["x-event"],', "order:paid"],
  [
    "a header of the message",
    ({ headers }: Message) => headers["x-event"],
    'keepHeaders: ["x-event"],',
    "order:paid",
  ],
  ["the URL", ofUrl, 'keepUrl: { path: true, query: ["shop", "key"] },', "7"],
] as const)
  test(`reading ${name} fails at the first delivery with the line to add, and a retry then applies the webhook`, async (t) => {
    const { status, errors, retryWith, bookings, pool } = await hook(t, booking(read));
    assert.deepEqual([await status({ id: "1" }), await bookings()], [202, []]);
    const error = await errors();
    assert.ok(error.startsWith("not-stored") && error.includes(line) && !error.includes(token), error);
    if (read !== ofUrl) assert.deepEqual(await tablesWith(pool, token), []);
    await retryWith(listed);
    assert.deepEqual(await bookings(), [value]);
  });

test("ignore cannot miss a header unnoticed either", async (t) => {
  const ignore = ({ headers }: Message) => headers["x-event"] !== "order:paid";
  const { status, retryWith, bookings } = await hook(t, { ...booking(() => "ran"), ignore });
  await status({ id: "1" });
  await retryWith(listed);
  assert.deepEqual(await bookings(), ["ran"]);
});

const pin: Reader = (_, request) => request.headers.get("x-pin");
for (const [name, read, webhook] of [
  ["Authorization", (_, request) => request.headers.get("authorization"), {}],
  ["Cookie", (_, request) => request.headers.get("cookie"), {}],
  ["a header that verify has read", pin, { verify: ({ headers }) => headers.get("X-Pin") === token }],
  ["a header that verify has listed", pin, { verify: ({ headers }) => new Headers(headers).has("x-pin") }],
  [
    "a header that principal has read",
    pin,
    { principal: ({ request }) => request.headers.has("x-pin") && { tenant: "t" } },
  ],
  ["a URL that verify has read", ofUrl, { verify: ({ url }) => url.includes(token) }],
  [
    "a URL that principal has read",
    ofUrl,
    { principal: ({ request }) => request.url !== "" && { tenant: "t" } },
  ],
  [
    "a proxy's copy of such a URL",
    (_, request) => request.headers.get("x-original-uri"),
    { verify: ({ url }) => url !== "" },
  ],
] satisfies [string, Reader, Webhook][])
  test(`${name} is not stored for a handler that reads it, and its sender goes on repeating`, async (t) => {
    const { status, errors, pool, logged } = await hook(t, booking(read), webhook);
    assert.deepEqual([await status({ id: "1" }), await status({ id: "1" })], [500, 500]);
    assert.match(await errors(), /^not-stored/);
    assert.deepEqual([await tablesWith(pool, token), logged.join().includes(token)], [[], false]);
  });

test("once the route lists a parameter beside the one that verify reads, the sender's repeat is applied", async (t) => {
  const verify: Webhook["verify"] = ({ url }) => new URL(url).searchParams.get("key") === token;
  const { status, retryWith, bookings, pool } = await hook(
    t,
    { ...booking(ofUrl), history: "7d" },
    { verify },
  );
  await status({ id: "1" });
  const fixed = await retryWith(listed);
  assert.deepEqual(await bookings(), []);
  assert.equal((await fixed.fetch(withTokens({ id: "1" }))).status, 204);
  assert.deepEqual([await bookings(), await tablesWith(pool, token)], [["7"], []]);
});

test("Twilio's signature does not make its URL a credential", async (t) => {
  const route = { ...booking(ofUrl), format: undefined as never };
  const { consumer, retryWith, bookings } = await hook(t, route, {
    ...twilio({ secret: "s" }),
    verify: undefined,
  });
  const given = { secret: "s", url: "/sms?shop=7", json: { MessageSid: "SM1" } } as never;
  await consumer
    .route("a" as never)
    .fetch(signedRequests(given, false, { sender: twilioSender, needed: {} })());
  await retryWith(listed);
  assert.deepEqual(await bookings(), ["7"]);
});

for (const [name, route, body, type] of [
  ["JSON", {}, { id: "1" }, "application/json"],
  [
    "a structured CloudEvent",
    { format: formats.cloudevents() },
    { specversion: "1.0", id: "1", source: "s", type: "t" },
    "application/cloudevents+json",
  ],
] as const)
  test(`a handler that logs all its headers sees the same of ${name} at the first delivery and on a retry`, async (t) => {
    const seen: unknown[][] = [];
    const handler: RouteDefinition["handler"] = ({ headers }: Message, { request }) => {
      const { authorization, ...rest } = headers;
      const all = Object.fromEntries(request!.headers);
      const copies = [structuredClone(headers), rest, [...new Headers(request!.headers)], inspect(request)];
      assert.deepEqual(Object.fromEntries(new Headers(headers)), headers);
      assert.equal(inspect(headers), inspect(rest));
      const read = [
        request!.url,
        all["x-event"],
        headers["x-event"],
        all["content-type"],
        all["traceparent"],
      ];
      seen.push([read, authorization, request!.headers.get("x-not-sent"), copies]);
      return seen.length === 1 ? quarantine("not yet") : undefined;
    };
    const { status, retryWith } = await hook(t, { ...route, handler }, listed);
    await status(body, { "content-type": type });
    await retryWith({});
    const read = ["http://localhost/?shop=7", "order:paid", "order:paid", type, "00-1-2-01"];
    assert.deepEqual(seen[0]!.slice(0, 3), [read, undefined, null]);
    assert.deepEqual(seen[1], seen[0]);
    assert.ok(!JSON.stringify(seen).includes(token));
  });

test("a part that the route lists only after a webhook was stored is not taken for absent", async (t) => {
  const { status, pause, admin, retryWith, errors, bookings } = await hook(t, booking(ofUrl), {
    keepUrl: { path: false, query: [] },
  });
  await pause();
  assert.equal(await status({ id: "1" }), 202);
  await admin.resume("shop", by);
  const fixed = await retryWith(listed);
  assert.match(await errors(), /^not-stored/);
  assert.deepEqual([(await fixed.fetch(withTokens({ id: "1" }))).status, await bookings()], [204, ["7"]]);
});

test("a handler that catches the error leaves no part in the history", async (t) => {
  const handler: RouteDefinition["handler"] = (_, { request }) => {
    for (const read of [pin, ofUrl]) assert.throws(() => read(_, request!), /not stored/);
  };
  const { status, pool } = await hook(t, { handler, history: "7d" });
  assert.deepEqual([await status({ id: "1" }), await tablesWith(pool, token)], [204, []]);
});

test("a delivery that cannot be read keeps what its format reads, and misses no other header unnoticed", async (t) => {
  const parts = { producer: "vendor", idHeader: "x-id", typeHeader: "x-type" };
  const route = {
    format: formats.header({ ...parts, timeHeader: "x-time" }),
    ...booking(({ id, type, headers }) => `${id} ${type} ${id === "2" && headers["x-event"]}`),
  };
  const { status, retryWith, bookings, errors, pool } = await hook(t, route);
  for (const id of ["1", "2"]) await status({}, { "x-id": id, "x-type": "paid", "x-time": "never" });
  assert.deepEqual(await tablesWith(pool, token), []);
  route.format = formats.header(parts);
  await retryWith({});
  assert.deepEqual(await bookings(), ["1 paid false"]);
  assert.match(await errors(), /^not-stored.*"x-event"/);
});

test("a route that keeps no request shows all of it, and its history has only the named parts", async (t) => {
  const read: Reader = ({ headers }, request) =>
    [headers["x-pin"], request.headers.get("authorization"), request.url].every((one) =>
      one?.includes(token),
    );
  const { status, bookings, pool } = await hook(
    t,
    { ...booking(read), history: "7d" },
    { keepFailed: false },
  );
  assert.deepEqual(
    [await status({ id: "1" }), await bookings(), await tablesWith(pool, token)],
    [204, ["true"], []],
  );
});

test("an unwrapped push of Pub/Sub keeps its metadata and the attributes that its route lists", async (t) => {
  const receiver: Webhook["receiver"] = (route) => pubsubPush({ ...route, verify: false, unwrapped: true });
  const route = booking(({ headers }) => `${headers["x-goog-pubsub-message-id"]} ${headers["x-event"]}`);
  const { status, retryWith, bookings, pool } = await hook(t, route, {
    receiver,
    verify: undefined,
    keepFailed: undefined,
  });
  for (const body of [{ id: "1" }, "{"])
    assert.equal(await status(body, { "x-goog-pubsub-message-id": "m1" }), 202);
  assert.deepEqual(await tablesWith(pool, token), []);
  const fixed = await retryWith({ keepHeaders: ["x-event"] });
  await fixed.fetch(withTokens({ id: "2" }, { "x-goog-pubsub-message-id": "m2" }));
  assert.deepEqual(await bookings(), ["m1 order:paid", "m2 order:paid"]);
});

test("a route cannot list Authorization, and is not told to list its secrets", async (t) => {
  await assert.rejects(hook(t, {}, { secretHeaders: ["x-pin"] }), /secretHeaders\. Remove it/);
  await assert.rejects(
    hook(t, {}, { keepHeaders: ["Authorization"] }),
    /keepHeaders cannot have Authorization/,
  );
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
