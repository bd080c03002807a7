import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { Webhook } from "standardwebhooks";
import {
  defineConsumer,
  postgres,
  retryIn,
  sql,
  type MessageHandler,
  type OwnDestination,
} from "../../src/index.ts";
import { again, sent } from "../../src/relay.ts";
import { createTestKit, type TestMessage, type TestWebhook } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";
import { TestRoute } from "../support/route.ts";

const kit = await createTestKit({
  url: await testUrl(),
  prepare: (db) =>
    db.query(`
      create table account (id serial primary key, "Cents" int not null, doubled int generated always as ("Cents" * 2) stored);
      insert into account ("Cents") values (100);
      create table booking (id int generated always as identity, account int references account on delete restrict, message text)
        partition by hash (id);
      create table booking_all partition of booking for values with (modulus 1, remainder 0);
      create function refuse() returns trigger language plpgsql as $$ begin raise 'append only'; end $$;
      create trigger append_only before delete on booking for each row execute function refuse()`),
});
beforeEach(kit.reset);
after(kit.close);

const hourMs = 3_600_000;
const secret = "whsec_c2VjcmV0IG9mIGEgdGVzdA==";
const common = {
  name: "shop",
  pool: (url: string) => new pg.Pool({ connectionString: url, max: 4, idleTimeoutMillis: 500 }),
  logger: keepLog().logger,
  retry: { delayMs: hourMs, maxDelayMs: hourMs },
};

/** The handler of each message, by its id. */
const handlers = new Map<string, MessageHandler>();
const routes = {
  orders: { handler: ((message, context) => handlers.get(message.id)!(message, context)) as MessageHandler },
};
const unused = () => sent();
const declared = defineConsumer({
  ...common,
  routes,
  destinations: { email: unused, many: unused, files: unused, reminder: unused },
});
const shop = await kit.use(declared);

function deliver(handler: MessageHandler, message: TestMessage, to = shop) {
  handlers.set(message.id, handler);
  return kit.deliver(to.route("orders"), message);
}

/** A consumer whose only destination is `email`. By default, it sends the effects of the shop. */
const relayTo = (email: OwnDestination["deliver"], more: Partial<OwnDestination> = {}, producer = "shop") =>
  kit.use(
    defineConsumer({
      ...common,
      name: "mailer",
      outbox: { producer },
      destinations: { email: { deliver: email, ...more } },
    }),
  );

/** The route of a webhook. Each has its own consumer, because `drain` finds a stored message's route by its name. */
const webhookRoute = async (name: string, route: object) =>
  (
    await kit.use(
      defineConsumer({ ...common, name, routes: { hook: route as never }, destinations: { email: unused } }),
    )
  ).route("hook");

const rows = async (text: string): Promise<unknown[]> => (await kit.pool.query<object>(text)).rows;
const booked = async (): Promise<string[]> =>
  (await kit.pool.query<{ message: string }>("select message from booking order by id")).rows.map(
    (row) => row.message,
  );

const book: MessageHandler = ({ id }, { outbox }) => {
  outbox.send({ destination: "email", json: { paid: id } });
  return [
    sql`insert into booking (account, message) values (1, ${id})`,
    sql`update account set "Cents" = "Cents" + 1`,
  ];
};

/** Fails so many times, and books from then on. */
const failing =
  (times: number): MessageHandler =>
  (message, context) => {
    if (times-- > 0) throw new Error("not yet");
    return book(message, context);
  };

test("reset restores rows and serial ids past triggers and foreign keys, and forgets ids, effects and failures", async () => {
  for (let round = 0; round < 2; round++) {
    assert.equal((await deliver(book, { id: "1", json: {} })).outcome, "applied");
    assert.equal((await deliver(book, { id: "1", json: {} })).outcome, "duplicate");
    assert.equal((await deliver(failing(1), { id: "2", json: {} })).attempts, 1);
    assert.deepEqual(await rows("select id from booking"), [{ id: 1 }]);
    assert.deepEqual(await rows(`insert into account ("Cents") values (0) returning id`), [{ id: 2 }]);
    await kit.reset();
    await kit.drain();
    assert.deepEqual(await rows("table account"), [{ id: 1, Cents: 100, doubled: 200 }]);
    assert.deepEqual([await booked(), await kit.effects()], [[], []]);
  }
});

test("drain retries without the delay of an hour, in the order of a key", async () => {
  const handler = failing(3);
  const first = await deliver(handler, { id: "1", key: "a", json: {} });
  assert.deepEqual([first.outcome, first.error?.message], ["failed", "not yet"]);
  assert.equal((await deliver(handler, { id: "2", key: "a", json: {} })).outcome, "busy");
  assert.deepEqual(await kit.effects(), []);
  await kit.drain();
  assert.deepEqual(await booked(), ["1", "2"]);
});

test("drain ends with a message in quarantine when its attempts are used up", async () => {
  await deliver(failing(Infinity), { id: "1", json: {} });
  await kit.drain();
  assert.deepEqual(await rows("select state, last_code from inbox.waiting"), [
    { state: "quarantined", last_code: "attempts-exhausted" },
  ]);
});

test("with maxOutageMs 0, five messages that all fail end in quarantine", async () => {
  const impatient = await kit.use(declared.with({ retry: { maxOutageMs: 0, maxAttempts: 3 } }));
  for (let id = 0; id < 5; id++) await deliver(failing(Infinity), { id: `${id}`, json: {} }, impatient);
  await kit.drain();
  assert.equal((await rows("select from inbox.waiting where state = 'quarantined'")).length, 5);
});

test("drain rejects if a stored message has no worker", async () => {
  await new TestRoute({ store: postgres(kit.pool), consumer: "archive" }).accept({
    producer: "shop",
    id: "1",
    json: {},
  });
  await assert.rejects(kit.drain(), /no route takes them/);
  await deliver(book, { id: "2", json: {} });
  await assert.rejects(kit.drain(), /no route takes them/);
});

test("drain gives up on a message that is put off forever, at its sender or stored", async () => {
  await deliver(() => retryIn(hourMs), { id: "1", json: {} });
  await assert.rejects(kit.drain(), /gave up.*10 tries/);
  await kit.reset();
  handlers.set("2", () => retryIn(hourMs));
  await shop.route("orders").accept({ producer: "shop", id: "2", json: {} });
  await assert.rejects(kit.drain(), /gave up.*10 tries/);
});

for (const scheme of ["standard-webhooks", "stripe", "github", "shopify"] as const) {
  const webhook: TestWebhook =
    scheme === "stripe"
      ? { scheme, secret, json: { id: "evt_1", object: "event" } }
      : { scheme, secret, id: "evt_1", json: { é: 1 } };

  test(`a webhook of ${scheme} is signed, and drain repeats it until it is applied once`, async () => {
    const receiver = await webhookRoute(scheme, {
      format: scheme,
      webhook: { verify: { scheme, secret } },
      handler: failing(3),
    });
    assert.equal((await kit.webhook(receiver, { ...webhook, secret: "whsec_b3RoZXI=" })).status, 401);
    assert.equal((await kit.webhook(receiver, webhook)).status, 500);
    await kit.drain();
    assert.equal((await kit.webhook(receiver, webhook)).status, 204);
    assert.deepEqual(await booked(), ["evt_1"]);
  });
}

test("drain quarantines a stored webhook that keeps failing, without waiting for days", async () => {
  const receiver = await webhookRoute("unsigned", {
    format: "github",
    webhook: { verify: false },
    handler: failing(Infinity),
  });
  await kit.webhook(receiver, { scheme: "github", secret, id: "evt_1", json: {} });
  await kit.drain();
  assert.deepEqual(await rows("select code from inbox.quarantine"), [{ code: "attempts-exhausted" }]);
});

test("the library of Standard Webhooks accepts the kit's signature, and the request has the given path and headers", async () => {
  const read = async (request: Request): Promise<Response> => {
    const json = new Webhook(secret).verify(await request.text(), Object.fromEntries(request.headers));
    return Response.json([json, request.url, request.headers.get("x-shop")]);
  };
  const webhook = { secret, id: "1", payload: '{"a":1}', url: "/hooks", headers: { "X-Shop": "b" } };
  const response = await kit.webhook(read, { scheme: "standard-webhooks", ...webhook });
  assert.deepEqual(await response.json(), [{ a: 1 }, "http://localhost/hooks", "b"]);
});

test("drain repeats a webhook at which an app throws, and keeps the others", async () => {
  const calls: (string | null)[] = [];
  const app = (request: Request): Response => {
    if (calls.push(request.headers.get("webhook-id")) === 3) throw new Error("crashed");
    return new Response(null, { status: calls.length < 3 ? 500 : 204 });
  };
  for (const id of ["a", "b"]) await kit.webhook(app, { scheme: "standard-webhooks", secret, id, json: {} });
  await kit.drain();
  assert.deepEqual(calls, ["a", "b", "a", "b", "a"]);
});

test("a webhook that cannot be made says why", async () => {
  const right = { scheme: "github", secret, id: "1", json: {} };
  for (const [wrong, message] of [
    [{ scheme: undefined }, /scheme must be one of/],
    [{ secret: undefined }, /secret must be/],
    [{ id: undefined }, /needs an id/],
    [{ scheme: "stripe" }, /belongs in its body/],
    [{ payload: "{}" }, /either payload or json/],
    [{ body: "{}" }, /no option body/],
  ] as const) {
    const answer = kit.webhook(() => new Response(), { ...right, ...wrong } as TestWebhook);
    await assert.rejects(answer, { code: "invalid-option", message });
  }
});

test("effects are values in the order of their requests, also many of one handler, and drain sends none", async () => {
  const many = Array.from({ length: 20 }, (_, n) => n);
  const request: MessageHandler = (_, { outbox }) => {
    for (const n of many) outbox.send({ destination: "many", json: n });
  };
  await deliver(request, { id: "1", json: {} });
  const others: MessageHandler = (_, { outbox }) => {
    outbox.send({ destination: "email", id: "a", key: "k", type: "t", json: { to: "é" } });
    outbox.send({ destination: "files", payload: Uint8Array.of(255), delayMs: hourMs });
  };
  await deliver(others, { id: "2", json: {} });
  await kit.drain();
  const effects = await kit.effects();
  const [mail, file] = effects.splice(20);
  assert.deepEqual(
    effects.map(({ json }) => json),
    many,
  );
  assert.deepEqual(mail, {
    destination: "email",
    id: "a",
    tenant: "",
    key: "k",
    type: "t",
    headers: { "content-type": "application/json" },
    payload: '{"to":"é"}',
    json: { to: "é" },
    dueAt: undefined,
  });
  assert.deepEqual([[...(file!.payload as Uint8Array)], file!.json], [[255], undefined]);
  assert.ok(file!.dueAt!.getTime() > Date.now() + hourMs / 2);
});

test("drain skips the delays of a relay", async () => {
  await deliver(book, { id: "1", json: {} });
  const attempts: number[] = [];
  const relay = await relayTo(
    ({ attempt }) => {
      if (attempts.push(attempt) < 3) throw new Error("not yet");
      return sent();
    },
    { retry: { delayMs: hourMs, maxDelayMs: hourMs, idempotencyWindowMs: 23 * hourMs } },
  );
  await kit.drain({ relay });
  assert.deepEqual([attempts, await kit.effects()], [[1, 2, 3], []]);
});

test("drain starts the relay after the last retry, so the effect of a retried handler is sent", async () => {
  const events: string[] = [];
  const flaky: MessageHandler = (_, { outbox }) => {
    if (events.push("handler") < 3) throw new Error("not yet");
    outbox.send({ destination: "email", json: {} });
  };
  await deliver(flaky, { id: "1", json: {} });
  const relay = await relayTo(() => {
    events.push("mail");
    return sent();
  });
  await kit.drain({ relay });
  assert.deepEqual([events, await kit.effects()], [["handler", "handler", "handler", "mail"], []]);
});

const hourOff = again("down", { fault: "destination", pauseMs: hourMs });
const mail: MessageHandler = (_, { outbox }) => outbox.send({ destination: "email", json: {} });

test("drain retries what a destination delivers to the kit, and rejects for a destination that the consumer lacks", async () => {
  const later: MessageHandler = (_, { outbox }) => {
    outbox.send({ destination: "email", json: {} });
    outbox.send({ destination: "reminder", json: {}, delayMs: hourMs });
  };
  await deliver(later, { id: "1", json: {} });
  const relay = await relayTo(async () => (await deliver(failing(1), { id: "2", json: {} }), sent()));
  await assert.rejects(kit.drain({ relay }), /Effects wait for "reminder", but the consumer has no such/);
  assert.deepEqual(await booked(), ["2"]);
  assert.deepEqual(await rows("select queue from inbox.waiting where due_at > now()"), [
    { queue: ">reminder" },
  ]);
});

test("drain also sends the effects of a message that a destination has delivered", async () => {
  await deliver(mail, { id: "1", json: {} });
  let isFirst = true;
  const mailsLater: MessageHandler = (message, context) => {
    if (!isFirst) return mail(message, context);
    isFirst = false;
    throw new Error("Not yet.");
  };
  let mails = 0;
  const relay = await relayTo(async () =>
    sent((mails++, await deliver(mailsLater, { id: "2", json: {} })).outcome),
  );
  await kit.drain({ relay });
  assert.deepEqual([mails, await kit.effects()], [2, []]);
});

test("drain leaves the effects of the kit's other consumers to their own relays", async () => {
  await deliver((_, { outbox }) => void outbox.send({ destination: "email", json: {}, delayMs: hourMs }), {
    id: "1",
    json: {},
  });
  const [before] = await kit.effects();
  let mails = 0;
  await kit.drain({ relay: await relayTo(() => (mails++, sent()), {}, "payroll") });
  assert.deepEqual([mails, await kit.effects()], [0, [before]]);
  await kit.drain({ relay: await relayTo(() => (mails++, sent())) });
  assert.deepEqual([mails, await kit.effects()], [1, []]);
});

test("drain rejects for a bundle of effects whose destination the consumer lacks", async () => {
  const many: MessageHandler = (_, { outbox }) => {
    for (let n = 0; n < 20; n++) outbox.send({ destination: "many", json: n });
  };
  await deliver(many, { id: "1", json: {} });
  const relay = await relayTo(() => sent());
  await assert.rejects(kit.drain({ relay }), /Effects wait for "many"/);
});

test("drain skips the pauses of a destination", async () => {
  for (let id = 0; id < 8; id++) await deliver(mail, { id: `${id}`, json: {} });
  let calls = 0;
  await kit.drain({ relay: await relayTo(() => (++calls <= 13 ? hourOff : sent())) });
  assert.deepEqual([calls, await kit.effects()], [13 + 8, []]);
});

for (const limit of [{ max: 2 }, { maxPerTenant: 2 }])
  test(`drain does not wait for the rate limit ${JSON.stringify(limit)}`, async () => {
    for (let id = 0; id < 8; id++) await deliver(mail, { id: `${id}`, json: {} });
    let calls = 0;
    const relay = await relayTo(() => sent(++calls), { rateLimit: { ...limit, perMs: 3_600_000 } });
    await kit.drain({ relay });
    assert.deepEqual([calls, await kit.effects()], [8, []]);
  });

test("drain gives up on a destination that stays down, after ten real calls for one of its effects", async () => {
  for (let id = 0; id < 8; id++) await deliver(mail, { id: `${id}`, json: {} });
  let failed = 0;
  const relay = await relayTo(() => (failed++, hourOff));
  await assert.rejects(kit.drain({ relay }), /gave up.*10 tries.*down.*all effects of a destination/);
  assert.ok(failed >= 10 && failed < 100, String(failed));
});

test("a kit reads encrypted effects with payloadKeys, and drops its database when it closes", async () => {
  const key = { id: "1", key: randomBytes(32) };
  const payloadKeys = { current: () => key, byId: () => key };
  const own = await createTestKit({ url: await testUrl(), payloadKeys });
  const sealed = await own.use(declared.with({ payloadKeys }));
  handlers.set("1", (_, { outbox }) => outbox.send({ destination: "email", json: 5 }));
  await own.deliver(sealed.route("orders"), { id: "1", json: {} });
  assert.deepEqual(
    (await own.effects()).map(({ json }) => json),
    [5],
  );
  await own.pool.end();
  await Promise.all([own.close(), own.close()]);
  await assert.rejects(new pg.Client(own.url).connect(), { code: "3D000" });
});

test("if prepare fails, createTestKit rejects with its error and leaves no database", async () => {
  let made = "";
  const prepare = (db: pg.Pool, url: string) => db.query(((made = url), "select from nowhere"));
  await assert.rejects(createTestKit({ url: await testUrl(), prepare }), /nowhere/);
  await assert.rejects(new pg.Client(made).connect(), { code: "3D000" });
});
