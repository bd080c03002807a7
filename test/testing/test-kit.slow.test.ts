import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { after, beforeEach, test } from "node:test";
import pg from "pg";
import { Webhook } from "standardwebhooks";
import { httpReceiver } from "../../src/http.ts";
import {
  createInbox,
  postgres,
  retryIn,
  sql,
  type InboxOptions,
  type MessageHandler,
} from "../../src/index.ts";
import { again, sent, type DeliverFunction, type Relay } from "../../src/relay.ts";
import { createRelay } from "../../src/relay/create-relay.ts";
import { createTestKit, type TestWebhook } from "../../src/testing.ts";
import { keepLog } from "../support/log.ts";
import { testUrl } from "../support/postgres.ts";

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
const inboxWith = (options: Partial<InboxOptions> = {}) =>
  createInbox({
    store: postgres(kit.pool),
    consumer: "shop",
    logger: keepLog().logger,
    retry: { delayMs: hourMs, maxDelayMs: hourMs },
    ...options,
  });
const rows = async (text: string): Promise<unknown[]> => (await kit.pool.query<object>(text)).rows;
const booked = async (): Promise<string[]> =>
  (await kit.pool.query<{ message: string }>("select message from booking order by id")).rows.map(
    (row) => row.message,
  );

const book: MessageHandler<unknown, void> = ({ id }, { outbox }) => {
  outbox.send({ destination: "email", json: { paid: id } });
  return [
    sql`insert into booking (account, message) values (1, ${id})`,
    sql`update account set "Cents" = "Cents" + 1`,
  ];
};

/** Fails so many times, and books from then on. */
const failing =
  (times: number): MessageHandler<unknown, void> =>
  (message, context) => {
    if (times-- > 0) throw new Error("not yet");
    return book(message, context);
  };

test("reset restores rows and serial ids past triggers and foreign keys, and forgets ids, effects and failures", async () => {
  const inbox = inboxWith();
  for (let round = 0; round < 2; round++) {
    assert.equal((await kit.deliver(inbox, book, { id: "1", json: {} })).outcome, "applied");
    assert.equal((await kit.deliver(inbox, book, { id: "1", json: {} })).outcome, "duplicate");
    assert.equal((await kit.deliver(inbox, failing(1), { id: "2", json: {} })).attempts, 1);
    assert.deepEqual(await rows("select id from booking"), [{ id: 1 }]);
    assert.deepEqual(await rows(`insert into account ("Cents") values (0) returning id`), [{ id: 2 }]);
    await kit.reset();
    await kit.drain();
    assert.deepEqual(await rows("table account"), [{ id: 1, Cents: 100, doubled: 200 }]);
    assert.deepEqual([await booked(), await kit.effects()], [[], []]);
  }
});

test("drain retries without the delay of an hour, in the order of a key", async () => {
  const [inbox, handler] = [inboxWith(), failing(3)];
  const first = await kit.deliver(inbox, handler, { id: "1", key: "a", json: {} });
  assert.deepEqual([first.outcome, first.error?.message], ["failed", "not yet"]);
  assert.equal((await kit.deliver(inbox, handler, { id: "2", key: "a", json: {} })).outcome, "busy");
  assert.deepEqual(await kit.effects(), []);
  await kit.drain();
  assert.deepEqual(await booked(), ["1", "2"]);
});

test("drain ends with a message in quarantine when its attempts are used up", async () => {
  await kit.deliver(inboxWith(), failing(Infinity), { id: "1", json: {} });
  await kit.drain();
  assert.deepEqual(await rows("select state, last_code from inbox.waiting"), [
    { state: "quarantined", last_code: "attempts-exhausted" },
  ]);
});

test("with maxOutageMs 0, five messages that all fail end in quarantine", async () => {
  const deliverFive = async (inbox: ReturnType<typeof inboxWith>): Promise<void> => {
    for (let id = 0; id < 5; id++) await kit.deliver(inbox, failing(Infinity), { id: `${id}`, json: {} });
  };
  await deliverFive(inboxWith({ retry: { maxOutageMs: 0, maxAttempts: 3 } }));
  await kit.drain();
  assert.equal((await rows("select from inbox.waiting where state = 'quarantined'")).length, 5);
});

test("drain rejects if a stored message has no worker", async () => {
  await inboxWith({ consumer: "archive" }).accept({ producer: "shop", id: "1", json: {} });
  await assert.rejects(kit.drain(), /knows no handler/);
  await kit.deliver(inboxWith(), book, { id: "2", json: {} });
  await assert.rejects(kit.drain(), /knows no handler/);
});

test("drain gives up on a message that is put off forever, at its sender or stored", async () => {
  const inbox = inboxWith();
  await kit.deliver(inbox, () => retryIn(hourMs), { id: "1", json: {} });
  await assert.rejects(kit.drain(), /gave up.*100 tries/);
  await kit.reset();
  await inbox.accept({ producer: "shop", id: "2", json: {} });
  const drained = kit.drain({ work: (options) => inbox.work(() => retryIn(hourMs), options) });
  await assert.rejects(drained, /gave up.*100 tries/);
});

for (const scheme of ["standard-webhooks", "stripe", "github", "shopify"] as const) {
  const webhook: TestWebhook =
    scheme === "stripe"
      ? { scheme, secret, json: { id: "evt_1", object: "event" } }
      : { scheme, secret, id: "evt_1", json: { é: 1 } };

  test(`a webhook of ${scheme} is signed, and drain repeats it until it is applied once`, async () => {
    const receiver = httpReceiver({
      inbox: inboxWith(),
      identity: scheme,
      verify: { scheme, secret },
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
  const receiver = httpReceiver({
    inbox: inboxWith(),
    identity: "github",
    verify: false,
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
  await kit.deliver(inboxWith(), request, { id: "1", json: {} });
  const others: MessageHandler = (_, { outbox }) => {
    outbox.send({ destination: "email", id: "a", key: "k", type: "t", json: { to: "é" } });
    outbox.send({ destination: "files", payload: Uint8Array.of(255), delayMs: hourMs });
  };
  await kit.deliver(inboxWith(), others, { id: "2", json: {} });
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
  await kit.deliver(inboxWith(), book, { id: "1", json: {} });
  const attempts: number[] = [];
  const email = {
    retry: { delayMs: hourMs, maxDelayMs: hourMs },
    async deliver({ attempt }: { attempt: number }) {
      if (attempts.push(attempt) < 3) throw new Error("not yet");
      return sent();
    },
  };
  await using relay = createRelay({
    store: postgres(kit.pool),
    destinations: { email },
    logger: keepLog().logger,
  });
  await kit.drain({ relay });
  assert.deepEqual([attempts, await kit.effects()], [[1, 2, 3], []]);
});

const relayTo = (email: DeliverFunction): Relay =>
  createRelay({ store: postgres(kit.pool), destinations: { email }, logger: keepLog().logger });

test("drain starts the relay after the last retry, so the effect of a retried handler is sent", async () => {
  const events: string[] = [];
  const flaky: MessageHandler = (_, { outbox }) => {
    if (events.push("handler") < 3) throw new Error("not yet");
    outbox.send({ destination: "email", json: {} });
  };
  await kit.deliver(inboxWith(), flaky, { id: "1", json: {} });
  const relay = relayTo(() => {
    events.push("mail");
    return sent();
  });
  const start: Relay["start"] = (options) => {
    events.push("start");
    return relay.start(options);
  };
  await kit.drain({ relay: { ...relay, start } });
  assert.deepEqual([events, await kit.effects()], [["handler", "handler", "handler", "start", "mail"], []]);
});

const hourOff = again("down", { fault: "destination", pauseMs: hourMs });
const mail: MessageHandler = (_, { outbox }) => outbox.send({ destination: "email", json: {} });

test("drain retries what a destination delivers to the kit, and rejects for a destination that the relay lacks", async () => {
  const later: MessageHandler = (_, { outbox }) => {
    outbox.send({ destination: "email", json: {} });
    outbox.send({ destination: "reminder", json: {}, delayMs: hourMs });
  };
  await kit.deliver(inboxWith(), later, { id: "1", json: {} });
  const relay = relayTo(async () => void (await kit.deliver(inboxWith(), failing(1), { id: "2", json: {} })));
  await assert.rejects(kit.drain({ relay }), /Effects wait for "reminder", but the relay has no such/);
  assert.deepEqual(await booked(), ["2"]);
  assert.deepEqual(await rows("select queue from inbox.waiting where due_at > now()"), [
    { queue: ">reminder" },
  ]);
});

test("drain rejects if a message that a destination has delivered leaves an effect unsent", async () => {
  await kit.deliver(inboxWith(), mail, { id: "1", json: {} });
  let isFirst = true;
  const mailsLater: MessageHandler = (message, context) => {
    if (!isFirst) return mail(message, context);
    isFirst = false;
    throw new Error("Not yet.");
  };
  const relay = relayTo(async () => void (await kit.deliver(inboxWith(), mailsLater, { id: "2", json: {} })));
  await assert.rejects(kit.drain({ relay }), /requested while the relay ran/);
  let mails = 0;
  await kit.drain({ relay: relayTo(() => void mails++) });
  assert.equal(mails, 1);
});

test("drain rejects for a misspelt destination of a bundle, and for a relay that was stopped", async () => {
  const many: MessageHandler = (_, { outbox }) => {
    for (let n = 0; n < 20; n++) outbox.send({ destination: "emial", json: n });
  };
  await kit.deliver(inboxWith(), many, { id: "1", json: {} });
  const relay = relayTo(() => sent());
  await assert.rejects(kit.drain({ relay }), /Effects wait for "emial"/);
  await assert.rejects(kit.drain({ relay }), { code: "invalid-option", message: /was stopped/ });
});

test("drain skips the pauses of a destination", async () => {
  for (let id = 0; id < 8; id++) await kit.deliver(inboxWith(), mail, { id: `${id}`, json: {} });
  let calls = 0;
  await kit.drain({ relay: relayTo(() => (++calls <= 13 ? hourOff : sent())) });
  assert.deepEqual([calls, await kit.effects()], [13 + 8, []]);
});

for (const limit of [{ max: 2 }, { maxPerTenant: 2 }])
  test(`drain does not wait for the rate limit ${JSON.stringify(limit)}`, async () => {
    for (let id = 0; id < 8; id++) await kit.deliver(inboxWith(), mail, { id: `${id}`, json: {} });
    let calls = 0;
    const email = { deliver: async () => sent(++calls), rateLimit: { ...limit, perMs: 3_600_000 } };
    await kit.drain({ relay: createRelay({ store: postgres(kit.pool), destinations: { email } }) });
    assert.deepEqual([calls, await kit.effects()], [8, []]);
  });

test("drain gives up on a destination that stays down, after 100 real calls for all its effects", async () => {
  for (let id = 0; id < 8; id++) await kit.deliver(inboxWith(), mail, { id: `${id}`, json: {} });
  const relay = relayTo(() => hourOff);
  await assert.rejects(kit.drain({ relay }), /gave up.*100 tries.*down.*all effects of a destination/);
  const { failed } = relay.health()["email"]!;
  assert.ok(failed >= 100 && failed < 400, String(failed));
});

test("a kit reads encrypted effects with payloadKeys, and drops its database when it closes", async () => {
  const key = { id: "1", key: randomBytes(32) };
  const payloadKeys = { current: () => key, byId: () => key };
  const own = await createTestKit({ url: await testUrl(), payloadKeys });
  const inbox = createInbox({ store: postgres(own.pool, { payloadKeys }), consumer: "shop" });
  await own.deliver(inbox, (_, { outbox }) => outbox.send({ destination: "email", json: 5 }), {
    id: "1",
    json: {},
  });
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
