import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { defineConsumer, formats, sql, type Message, type RouteDefinition } from "../../src/index.ts";
import * as senders from "../../src/senders.ts";
import { shop } from "../consumer/support.ts";
import { altered, cases, genuine, largest, signed, type Case } from "./support.ts";

const url = "http://localhost/webhooks/hook";
// A busy machine must not turn a 204 into a 202.
const patient = { storeAfterMs: 600_000 };

const record = ({ producer, id, type, key }: Message) =>
  sql`insert into public.booking (entry) values (${[producer, id, type, key].join(" ")})`;

async function routeWith(t: TestContext, route: Partial<RouteDefinition>) {
  const place = await shop(t);
  /** Another sender needs another `name`, because a route keeps its producer. */
  const open = (hook: Partial<RouteDefinition>, name = "hook") => {
    const consumer = defineConsumer({
      ...place.options,
      handlerTimeoutMs: 600_000,
      routes: { [name]: { handler: record, ...hook } },
    });
    return place.closing(consumer).route(name).fetch;
  };
  const fetch = open(route);
  return { ...place, open, fetch, status: async (request: Request) => (await fetch(request)).status };
}

const challenge = (token: string): Request =>
  new Request(`${url}?hub.mode=subscribe&hub.verify_token=${token}&hub.challenge=%3Cb%3E7`);
const urlVerification = { json: { type: "url_verification", challenge: "<b>7" } };

/** A right and a wrong handshake. */
const handshakes: Readonly<Record<string, () => readonly [Request, Request]>> = {
  meta: () => [challenge("token"), challenge("wrong")],
  slack: () => [
    signed(cases.slack, urlVerification),
    signed(cases.slack, { ...urlVerification, secret: "wrong" }),
  ],
};

test("the table has every built-in sender", () => {
  assert.deepEqual(
    Object.keys(senders).sort(),
    [...Object.keys(cases), "defineSender", "isSameSecret"].sort(),
  );
});

for (const [name, one] of Object.entries<Case>(cases))
  test(`${name}: a handshake, an altered request, a genuine one, a repeat and the largest request`, async (t) => {
    const { fetch, status, bookings, admin } = await routeWith(t, {
      webhook: one.make({ secret: one.secret, ...patient }),
    });
    assert.equal(await status(new Request(url, { method: "HEAD" })), 200);
    assert.equal(await status(new Request(url)), 405);
    const [right, wrong] = handshakes[name]?.() ?? [];
    if (right !== undefined) {
      const echo = await fetch(right);
      assert.deepEqual(
        [
          echo.status,
          echo.headers.get("content-type"),
          echo.headers.get("x-content-type-options"),
          await echo.text(),
        ],
        [200, "text/plain; charset=utf-8", "nosniff", "<b>7"],
      );
      assert.equal(await status(wrong!), 401);
    }
    assert.equal(await status(await altered(genuine(one, 1))), 401);
    assert.equal(
      await status(new Request(url, { method: "POST", body: await genuine(one, 1).text() })),
      name === "adyen" ? one.status : 401,
    );
    assert.equal(await status(new Request(url, { method: "POST", body: "[" })), 401);
    assert.deepEqual(
      [await status(genuine(one, 1)), await status(genuine(one, 1))],
      [one.status, one.status],
    );
    assert.deepEqual(await bookings(), [one.first]);
    assert.equal(await status(largest(one)), one.status);
    assert.equal(new Set(await bookings()).size, 1 + one.largest.events);
    assert.equal(await admin.countQuarantine(), 0);
  });

test("an event that comes again in another list is a duplicate", async (t) => {
  for (const one of [cases.sendgrid, cases.adyen, cases.meta]) {
    const { status, bookings, admin } = await routeWith(t, {
      webhook: one.make({ secret: one.secret, ...patient }),
    });
    for (const events of [[1, 2], [2, 3], [3]])
      assert.equal(await status(genuine(one, ...events)), one.status);
    assert.deepEqual([(await bookings()).length, await admin.countQuarantine()], [3, 0]);
  }
});

test("a failure waits for a sender that repeats, and is due at once for one that does not", async (t) => {
  const { open, admin } = await routeWith(t, {});
  const stored: string[] = [];
  for (const [name, one] of Object.entries<Case>(cases)) {
    const handler = (): never => assert.fail("The handler fails.");
    const before = await admin.countWaiting({ state: "ready" });
    await open(
      {
        webhook: one.make({ secret: one.secret, ...patient }),
        handler,
        retry: { delayMs: 600_000, maxDelayMs: 600_000 },
      },
      name,
    )(genuine(one, 1));
    if ((await admin.countWaiting({ state: "ready" })) > before) stored.push(name);
  }
  assert.deepEqual(stored, ["github", "twilio", "slack"]);
  assert.equal(await admin.countWaiting({ state: "scheduled" }), 7);
});

test("GitHub's form is read as its JSON, and a redelivery with the other content type is a duplicate", async (t) => {
  const json = JSON.stringify({ note: "a + b & c ~ * ü", repository: { id: 5 } });
  const form = new URLSearchParams({ payload: json }).toString();
  const request = (id: string, payload: string): Request =>
    signed(cases.github, {
      id,
      payload,
      headers: payload === form ? { "content-type": "application/x-www-form-urlencoded" } : {},
    });
  const seen: unknown[] = [];
  const handler = (message: Message) => void seen.push([message.key, message.text(), message.json()]);
  const { open, admin } = await routeWith(t, {});
  const older = open({
    webhook: { verify: { scheme: "github", secret: "s" }, ...patient },
    format: "github",
    handler,
  });
  const newer = open({ webhook: senders.github({ secret: "s", ...patient }), handler });
  const ways = [older, newer].flatMap((fetch) =>
    [form, json].map((body) => (id: string) => fetch(request(id, body))),
  );
  for (const [n, first] of ways.entries())
    for (const send of [first, ...ways]) assert.equal((await send(`d${n}`)).status, 204);
  assert.deepEqual(
    seen,
    [form, json, json, json].map((text) => ["5", text, JSON.parse(json) as unknown]),
  );
  assert.equal(await admin.countQuarantine(), 0);
});

test("Meta's updates become one message each, with their exact numbers, and in the shape of a request", async (t) => {
  const seen: string[] = [];
  const handler = (message: Message) =>
    void seen.push(`${message.id} ${message.type} ${message.key} ${message.text()}`);
  const { status, admin } = await routeWith(t, {
    webhook: cases.meta.make({ secret: "s", ...patient }),
    handler,
  });
  const lead = (id: string): string => `{"field":"leadgen","value":{"leadgen_id":${id}}}`;
  const chat = '{"sender":{"id":"u1"},"recipient":{"id":"p"},"timestamp":5,"message":{"mid":"m1"}}';
  const statuses = ["sent", "read"].map((state) => `{"id":"w1","status":"${state}","recipient_id":"49"}`);
  const whatsapp = (list: string): string =>
    `{"field":"messages","value":{"messaging_product":"whatsapp","statuses":[${list}]}}`;
  const body = (list: string, ...items: string[]): string =>
    `{"object":"page","entry":[{"id":"p","time":1,"${list}":[${items.join()}]}]}`;
  const leads = [lead("9007199254740993"), lead("9007199254740992")];
  const bodies = [
    body("changes", ...leads),
    body("changes", leads[1]!),
    body("messaging", chat),
    body("changes", whatsapp(statuses.join())),
  ];
  for (const payload of [...bodies, bodies[2]!.replace('"time":1', '"time":2')])
    assert.equal(await status(signed(cases.meta, { payload })), 200);
  assert.deepEqual(
    seen.map((line) => line.replace(/^[0-9a-f]{32}/, "digest")).sort(),
    [
      ...leads.map((one) => `digest leadgen undefined ${body("changes", one)}`),
      `m1 message u1 ${body("messaging", chat)}`,
      `w1:sent statuses 49 ${body("changes", whatsapp(statuses[0]!))}`,
      `w1:read statuses 49 ${body("changes", whatsapp(statuses[1]!))}`,
    ].sort(),
  );
  assert.equal(await admin.countQuarantine(), 0);
});

test("a signed request that the sender's format cannot read goes to quarantine", async (t) => {
  const { open, admin } = await routeWith(t, {});
  const all = [cases.sendgrid, cases.slack, cases.meta, cases.paddle, cases.twilio];
  for (const [n, one] of all.entries())
    assert.ok(
      (
        await open({ webhook: one.make({ secret: one.secret, ...patient }) })(
          signed(one, { payload: `n=${n}` }),
        )
      ).ok,
    );
  assert.equal(await admin.countQuarantine(), all.length);
});

test("a route's options replace its sender's, and any secret of a list fits", async (t) => {
  const webhook = senders.paddle({
    secret: ["new", `${cases.paddle.secret}\n`],
    producer: "eu",
    keyPath: "/event_id",
    settledStatus: 201,
    ...patient,
  });
  const { status, bookings } = await routeWith(t, { webhook });
  assert.equal(await status(genuine(cases.paddle, 1)), 201);
  assert.equal(await status(signed(cases.paddle, { ...cases.paddle.request([2], ""), secret: "new" })), 201);
  assert.deepEqual(await bookings(), ["eu evt_1 transaction.paid evt_1", "eu evt_2 transaction.paid evt_2"]);
});

test("a missing or wrong secret stops the start, and not the import", async (t) => {
  const { options } = await shop(t);
  for (const [webhook, error] of [
    [senders.stripe({ secret: undefined }), /routes.hook: stripe: secret must be .* missing/],
    [senders.slack({ secret: [] }), /slack: secret must be/],
    [senders.meta({ secret: "s", verifyToken: "" }), /meta: verifyToken must be/],
    [senders.adyen({ secret: "not hex" }), /adyen: secret must be the HMAC key/],
    [senders.sendgrid({ secret: "SG.an-api-key" }), /sendgrid: secret must be the verification key/],
  ] as const) {
    const consumer = defineConsumer({ ...options, routes: { hook: { webhook, handler: record } } });
    await assert.rejects(consumer.start({ port: false, signals: false }), error);
  }
});

test("an option that would be ignored is refused", () => {
  const define = (hook: object) => () =>
    defineConsumer({
      name: "shop",
      pool: () => assert.fail(),
      routes: { hook: { handler: record, ...hook } },
    });
  assert.throws(() => senders.stripe({ secrets: "s" } as never), /no option stripe: secrets.*secret\?/);
  assert.throws(() => senders.stripe({ secret: "s", verify: false }), /secret .* would be ignored/);
  assert.throws(define({ webhook: senders.stripe }), /Call a sender/);
  assert.throws(
    define({ webhook: senders.stripe({ producer: "eu" }), format: "stripe" }),
    /producer would be ignored/,
  );
  assert.throws(() => senders.defineSender({ name: "acme" } as never), /format must be a function/);
});

test("a sender of your own says yes only by true, and its handshake only with the right token or signature", async (t) => {
  let answer: unknown;
  let handshake: unknown;
  const acme = senders.defineSender({
    name: "acme",
    format: () => formats.json({ producer: "acme", idPath: "/id" }),
    verify: () => Promise.resolve(answer as boolean),
    handshake: () => handshake as senders.Handshake,
    repeats: true,
    timeoutMs: 600_000,
  });
  const { fetch, status, bookings } = await routeWith(t, { webhook: acme({ secret: ["a", "b"] }) });
  const post = (): Request => new Request(url, { method: "POST", body: '{"id":"1"}' });
  for (answer of [false, undefined, "true", { valid: true }]) assert.equal(await status(post()), 401);
  for (handshake of [{ json: 7 }, { text: "7", verified: "yes" }, { text: "7", verified: null }])
    assert.equal(await status(post()), 401);
  answer = true;
  handshake = { json: { challenge: 7 } };
  assert.deepEqual(await (await fetch(post())).json(), { challenge: 7 });
  handshake = new Response("<html>");
  assert.equal(await status(post()), 503);
  assert.deepEqual(await bookings(), []);
});

test("with a sender, a handler's 400 rolls back, and its 2xx becomes the status that the sender wants", async (t) => {
  const statuses = [400, 204];
  const { status, bookings } = await routeWith(t, {
    webhook: senders.paddle({ secret: cases.paddle.secret, ...patient }),
    async handler(message, { tx }) {
      await tx.query(record(message));
      return new Response(null, { status: statuses.shift()! });
    },
  });
  const send = () => status(signed(cases.paddle, cases.paddle.request([1], "")));
  assert.deepEqual([await send(), await bookings()], [400, []]);
  assert.deepEqual([await send(), await send(), await bookings()], [200, 200, [cases.paddle.first]]);
});

test("the repeat of a webhook whose 400 an earlier release has committed is acknowledged", async (t) => {
  const { secret } = cases.stripe;
  const { status, pool, logged } = await routeWith(t, {
    webhook: senders.stripe({ secret }),
    handler: () => new Response("No."),
  });
  const request = () => signed(cases.stripe, cases.stripe.request([1], ""));
  assert.equal(await status(request()), 200);
  await pool.query("update inbox.response set status = 400");
  assert.equal(await status(request()), 204);
  assert.match(logged.join("\n"), /had answered 400 before the route had a sender/);
});

test("Adyen's signature does not fit an item whose colons have moved, and Adyen and Paddle tell their times", async (t) => {
  const times: (string | undefined)[] = [];
  const handler = ({ time }: Message): void => void times.push(time?.toISOString());
  const { status, open } = await routeWith(t, {
    webhook: senders.adyen({ secret: "00ff", ...patient }),
    handler,
  });
  const item = (merchantReference: string, value: number, currency: string) => {
    const fields = { pspReference: "P", merchantAccountCode: "Shop", eventCode: "REFUND", success: "true" };
    const one = {
      ...fields,
      merchantReference,
      amount: { value, currency },
      eventDate: "2999-01-01T01:00:00+01:00",
    };
    return signed(cases.adyen, { json: { notificationItems: [{ NotificationRequestItem: one }] } });
  };
  assert.equal(await status(item("order", 42, "500:EUR")), 401);
  assert.equal(await status(item("order:42", 500, "EUR")), 204);
  const paddle = open(
    { webhook: senders.paddle({ secret: cases.paddle.secret, ...patient }), handler },
    "paddle",
  );
  await paddle(signed(cases.paddle, { json: { event_id: "e", occurred_at: "2999-01-02T00:00:00.123456Z" } }));
  assert.deepEqual(times, ["2999-01-01T00:00:00.000Z", "2999-01-02T00:00:00.123Z"]);
});

test("Meta's messages from people without a phone number keep their own contacts, and a lead comes once", async (t) => {
  const seen: string[] = [];
  const handler = (message: Message): void =>
    void seen.push(`${message.key} ${/"name":"(\w+)"/.exec(JSON.stringify(message.json()))?.[1]}`);
  const { status } = await routeWith(t, {
    webhook: cases.meta.make({ secret: cases.meta.secret, ...patient }),
    handler,
  });
  const send = (time: number, field: string, value: object) =>
    status(signed(cases.meta, { json: { entry: [{ id: "1", time, changes: [{ field, value }] }] } }));
  const contacts = ["A", "B"].map((name) => ({ user_id: `user${name}`, profile: { name } }));
  const messages = ["A", "B"].map((name) => ({ id: `m${name}`, from_user_id: `user${name}` }));
  await send(1, "messages", { messaging_product: "whatsapp", contacts, messages });
  for (const time of [2, 3]) await send(time, "leadgen", { leadgen_id: "7" });
  assert.deepEqual(seen.sort(), ["undefined undefined", "userA A", "userB B"]);
});

test("a handshake gets the secret that has signed it", async (t) => {
  const acme = senders.defineSender({
    name: "acme",
    format: () => formats.json({ producer: "acme", idPath: "/id" }),
    verify: ({ headers }, { secret }) => headers.get("x-secret") === secret,
    handshake: (_, { secret }) => ({ text: `signed with ${secret}` }),
    repeats: true,
    timeoutMs: 600_000,
  });
  const { fetch } = await routeWith(t, { webhook: acme({ secret: ["new", "old"] }) });
  for (const secret of ["new", "old"])
    assert.equal(
      await (await fetch(new Request(url, { headers: { "x-secret": secret } }))).text(),
      `signed with ${secret}`,
    );
  assert.equal((await fetch(new Request(url))).status, 401);
});
