import assert from "node:assert/strict";
import { createHmac, hash, randomBytes } from "node:crypto";
import { test } from "node:test";
import pg from "pg";
import {
  createAdmin,
  defineConsumer,
  idempotent,
  PermanentError,
  versions,
  type Message,
} from "../../src/index.ts";
import { senderIn } from "../../src/message/senders/sender.ts";
import { meta } from "../../src/senders.ts";
import { quietly } from "../consumer/support.ts";
import { until } from "../support/wait.ts";
import {
  adyen,
  change,
  chat,
  entry,
  feed,
  placeholder,
  readBy,
  requestOf,
  sendgrid,
  sharingIds,
  slack,
  text,
  twilio,
  whatsapp,
  type Sent,
} from "./events.ts";
import { senderRoutes } from "./routes.ts";
import { cases } from "./support.ts";
import { hiding } from "../support/hiding.ts";

const typesOf = (bookings: readonly string[]): string[] => bookings.map((one) => one.split(" ")[0]!);
const post = (url: string, body: string, headers: Record<string, string> = {}): Request =>
  new Request(`http://localhost${url}`, { method: "POST", body, headers });

test("two events with one id are applied once each: in either order, and at once in two processes", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const [one, other] = [open(), open()];
  for (const [first, second] of sharingIds("a")) await one.send(first, second, first, second);
  for (const [first, second] of sharingIds("b")) await one.send(second, first, second, first);
  for (const [first, second] of sharingIds("c")) {
    await Promise.all([one.status(first), other.status(second)]);
    await other.send(first, second);
  }
  const booked = await bookings();
  assert.deepEqual([booked.length, new Set(booked).size, await codes()], [42, 42, []]);
});

test("another payload in the same scope is still a conflict", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const { send } = open();
  await send(
    slack("Ev", "A1"),
    slack("Ev", "A2"),
    slack("Ev", "A1", { type: "x" }),
    slack("Ev", "A2", { type: "x" }),
  );
  await send(text("v"), text("v", "Other"), placeholder("w"), text("w"), text("w", "Other"));
  await send(
    twilio("SM", { MessageStatus: "failed", ErrorCode: "1" }),
    twilio("SM", { MessageStatus: "failed", ErrorCode: "2" }),
  );
  assert.deepEqual(await bookings(), [
    "message Ev",
    "message Ev:A2",
    "messages v",
    "messages w",
    "messages w:message",
    "failed SM:failed",
  ]);
  assert.deepEqual(await codes(), Array(5).fill("payload-conflict"));
});

test("an event that fails for good is kept, although another event takes its id at the rollback", async (t) => {
  const { open, bookings, entries, pool } = await senderRoutes(t);
  const other = open();
  let second: Promise<unknown> | undefined;
  async function before(): Promise<never> {
    second = other.send(slack("Ev", "A2", { type: "x" }));
    const waiting =
      "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'";
    await until(
      () => pool.query(waiting),
      ({ rowCount }) => rowCount! > 0,
    );
    throw new PermanentError("No.");
  }
  await open({ before }).send(slack("Ev", "A1", { type: "x" }));
  await second;
  assert.deepEqual([(await bookings()).length, (await entries()).length], [1, 1]);
});

test("events with one id, and copies that are sent later, are stored once each", async (t) => {
  const { open, booked, bookings, codes, admin } = await senderRoutes(t);
  const { consumer } = open();
  const { format } = senderIn(cases.meta.make({ secret: "s" }))!;
  const all = [placeholder("w"), text("w"), text("w"), feed("comment", "add"), feed("comment", "add", 200)];
  const bodies = await Promise.all(all.map((sent) => requestOf(sent).text()));
  const messages = bodies
    .flatMap((body) => format.read({ body }))
    .flatMap((item) => (item.kind === "message" ? [item.received] : []));
  for (const message of messages) await consumer.route("meta").accept(message);
  assert.equal(await admin.countWaiting({}), 3);
  await consumer.start(quietly);
  await booked(3);
  assert.deepEqual([typesOf(await bookings()).sort(), await codes()], [["feed", "messages", "messages"], []]);
});

test("each of many readers in one request is applied once, with one connection", async (t) => {
  const { open, bookings, codes, url } = await senderRoutes(t);
  const { send } = open({ options: { pool: () => new pg.Pool({ connectionString: url, max: 1 }) } });
  const readers = Array.from({ length: 20 }, (_, n) => ({ recipient_participant_user_id: `US.${n}` }));
  await send(readBy("w", ...readers), readBy("w", ...readers.toReversed()));
  const comments = (time: number): Sent =>
    entry({ changes: ["1", "2", "1"].map((id) => ({ field: "comments", value: { id } })) }, time);
  await send(comments(1), comments(2));
  assert.deepEqual([(await bookings()).length, await codes()], [22, []]);
});

test("a comment that is sent later is a copy, also after a failure, but a comment can be hidden twice", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  await open({ before: () => assert.fail("The handler fails.") }).status(feed("comment", "add", 1));
  const [one, other] = [open(), open()];
  await Promise.all([one.status(feed("comment", "add", 2)), other.status(feed("comment", "add", 3))]);
  await one.consumer.start(quietly);
  await one.send(feed("comment", "add", 4), feed("comment", "remove", 5), feed("comment", "remove", 6));
  await one.send(feed("comment", "hide", 1), feed("comment", "unhide", 2), feed("comment", "hide", 3));
  await until(bookings, ({ length }) => length >= 5);
  assert.deepEqual([(await bookings()).length, await codes()], [5, []]);
});

test("a message that comes on standby, and again after a handover, runs its handler once", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  await open().send(chat({ message: { mid: "m" } }, "standby"), chat({ message: { mid: "m" } }));
  assert.deepEqual([await bookings(), await codes()], [["message m"], ["payload-conflict"]]);
});

test("each of two routes gets a comment that Meta sends to both at different times", async (t) => {
  const { closing, options } = await senderRoutes(t);
  const seen: string[] = [];
  const route = (name: string) => ({
    webhook: meta({ secret: cases.meta.secret, verifyToken: "token", storeAfterMs: 600_000 }),
    handler: () => void seen.push(name),
    ignore: () => false,
  });
  const consumer = closing(defineConsumer({ ...options, routes: { a: route("a"), b: route("b") } }));
  for (const [time, name] of (["a", "b", "a", "b"] as const).entries())
    await consumer.route(name).fetch(requestOf(feed("comment", "add", time)));
  assert.deepEqual(seen, ["a", "b"]);
});

const byPayload = versions({ entity: (message) => hash("sha256", message.text()!), version: () => 1 });

for (const protect of [idempotent(), byPayload])
  test(`with ${protect.kind}(), two events with one id are both kept while the handler fails, and their repeats replace them`, async (t) => {
    const { open, bookings, codes, admin } = await senderRoutes(t);
    const all = [...sharingIds("a")[0]!.slice(0, 2), placeholder("w"), text("w")] as Sent[];
    const failing = open({ protect, before: () => assert.fail("The handler fails.") });
    for (const sent of all) assert.ok((await failing.status(sent)) >= 500);
    assert.deepEqual([await admin.countWaiting({}), await codes()], [4, []]);
    await open({ protect }).send(...all.toReversed());
    assert.deepEqual((await bookings()).slice(0, 2), ["messages w:message", "messages w"]);
    assert.deepEqual([(await bookings()).length, await admin.countWaiting({}), await codes()], [4, 0, []]);
  });

test("an event has its own type in each shape", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const seen: unknown[] = [];
  const { send } = open({ before: ({ data }) => seen.push(data) });
  const comment = { field: "comments", value: { id: "7" } };
  await send(
    entry(comment),
    entry(comment, 200),
    change("comments", { id: "8" }),
    entry({ ...comment, value: { id: "8" } }),
  );
  assert.deepEqual(seen[0], {
    object: "page",
    entry: [{ id: "20", time: 100, ...comment, changes: [comment] }],
  });
  await send(
    chat({ prior_message: {}, message: { mid: "m" } }),
    whatsapp({ messages: [{ id: "w" }] }, "history"),
  );
  await send(twilio("SM", { SmsStatus: "sent" }), twilio("SM", { SmsStatus: "failed" }));
  await send(
    twilio("IM", { EventType: "onMessageRemoved" }),
    twilio("IM", { EventType: "onMessageAdded", Source: "SMS" }),
  );
  await send(twilio("IM2", { EventType: "onMessageAdded", Source: "API" }));
  assert.equal(
    typesOf(await bookings()).join(" "),
    "comments comments message history sent failed onMessageRemoved received received",
  );
  assert.deepEqual(await codes(), []);
});

test("a signed request of another product goes to quarantine, and the entry says why", async (t) => {
  const { open, bookings, entries } = await senderRoutes(t);
  const { consumer, send } = open();
  const status = async (route: string, request: Request) =>
    (await consumer.route(route).fetch(request)).status;
  await send(
    { sender: "twilio", webhook: { json: { CallSid: "CA" } } },
    { sender: "slack", webhook: { payload: "command=%2Fpay" } },
    entry({ news: [{ id: "1" }] }),
    sendgrid({ email: "ann@example.com" }),
  );
  const stream = '[{"type":"&MessageSid=SM1&"}]';
  const twilioPost = (hashed: string, body: string): Request => {
    const path = `/?bodySHA256=${hash("sha256", hashed)}`;
    const signature = createHmac("sha1", cases.twilio.secret)
      .update(`http://localhost${path}`)
      .digest("base64");
    return post(path, body, { "x-twilio-signature": signature });
  };
  assert.equal(await status("twilio", twilioPost(stream, stream)), 204);
  assert.equal(await status("twilio", twilioPost(stream, "[1]")), 401);
  assert.equal(await status("twilio", twilioPost("MessageSid=SM1", "MessageSid=SM1")), 401);
  const sign = (signed: string): string =>
    createHmac("sha256", Buffer.from(cases.adyen.secret, "hex")).update(signed).digest("base64");
  const transfer = '{"type":"balancePlatform.transfer.created"}';
  const form = (value: string): string =>
    new URLSearchParams({
      pspReference: "P",
      value,
      eventCode: "REFUND",
      "additionalData.hmacSignature": sign("P::::5::REFUND:"),
    }).toString();
  assert.equal(await status("adyen", post("/", transfer, { hmacsignature: sign(transfer) })), 202);
  assert.equal(await status("adyen", post("/", "{}", { hmacsignature: sign(transfer) })), 401);
  assert.deepEqual(
    [await status("adyen", post("/", form("5"))), await status("adyen", post("/", form("6")))],
    [202, 401],
  );
  const disguised = `\ufeff\ufeff${JSON.stringify({ note: `&${form("5")}&`, notificationItems: [] })}`;
  assert.equal(await status("adyen", post("/", disguised)), 401);
  const reasons = [
    /no MessageSid.*calls/,
    /slash commands/,
    /does not read this entry/,
    /neither sg_event_id nor event/,
    /is JSON.*Event Streams/,
    /only standard webhooks/,
    /method is JSON/,
  ];
  const found = await entries();
  assert.deepEqual([found.length, await bookings()], [reasons.length, []]);
  for (const [n, reason] of reasons.entries()) assert.match(found[n]!.error, reason);
});

test("of all ways to split a text that Adyen has signed, only the genuine one passes", async () => {
  const { sender } = senderIn(cases.adyen.make({ secret: cases.adyen.secret }))!;
  function* splits(parts: readonly string[], count: number): Generator<string[]> {
    if (count === 1) yield [parts.join(":")];
    else
      for (let end = 1; end <= parts.length - count + 1; end++)
        for (const rest of splits(parts.slice(end), count - 1))
          yield [parts.slice(0, end).join(":"), ...rest];
  }
  for (const genuine of [
    ["report_00:00:00_23:59.csv", "", "EU", "", "0", "EUR", "REPORT_AVAILABLE", "true"],
    ["report_00:00.csv", "", "EU", "a::b", "0", "EUR", "REPORT_AVAILABLE", "true"],
    ["report.csv", "P0", "EU", "a:b", "0", "EUR", "REPORT_AVAILABLE", "true"],
    ["P1", "", "EU", "::US::0:EUR:REPORT_AVAILABLE:true", "500", "EUR", "AUTHORISATION", "true"],
    ["P1", "P0", "EU", "order:42", "500", "EUR", "REFUND", "true"],
  ]) {
    const passed: string[][] = [];
    for (const split of splits(genuine.join(":").split(":"), 8)) {
      const [psp, originalReference, merchantAccountCode, merchantReference, value, currency, code, success] =
        split;
      const request = requestOf(
        adyen(code!, psp!, {
          originalReference,
          merchantAccountCode,
          merchantReference,
          amount: { value, currency },
          success,
        }),
      );
      const arrived = {
        request,
        url: request.url,
        headers: request.headers,
        body: Buffer.from(await request.arrayBuffer()),
        query: () => assert.fail("A preset needs no lookup."),
      };
      if (await sender.verify(arrived, { secret: cases.adyen.secret, isFresh: () => true }))
        passed.push(split);
    }
    assert.deepEqual(passed, [genuine]);
  }
});

test("Adyen's unsigned fields survive quarantine, are encrypted, redacted and erased, and decide nothing", async (t) => {
  const { open, booked, entries, pool } = await senderRoutes(t);
  const key = { id: "k", key: randomBytes(32) };
  const options = { payloadKeys: { current: () => key, byId: () => key } };
  const payment = (id: string, token: string): Sent =>
    adyen("AUTHORISATION", id, { reason: "ü\n", additionalData: { token } });
  const before = (): never => {
    throw new PermanentError("No.");
  };
  await open({ options, before }).send(
    payment("P1", "TOKEN"),
    payment("P1", "other"),
    payment("P2", "TOKEN"),
  );
  const stored = async () =>
    (await pool.query<{ headers: string }>("select headers from inbox.waiting order by position")).rows;
  assert.deepEqual(
    (await stored()).map(({ headers }) => headers.slice(0, 7)),
    ["sealed:", "sealed:"],
  );
  const seen: Message[] = [];
  const { consumer, send } = open({ options, before: (message) => seen.push(message) });
  const store = await consumer.store();
  const [first, second] = await entries();
  const shown = async (redact?: string[]) =>
    JSON.stringify(await createAdmin({ store: hiding(store, { redact }) }).show(second!.id));
  assert.match(await shown(), /TOKEN/);
  assert.doesNotMatch(await shown(["/merchantReference"]), /TOKEN/);
  const admin = createAdmin({ store });
  const decider = { by: "ann", why: "asked" };
  await admin.erase("shop", { tenant: "", producer: "adyen", id: "AUTHORISATION:P2:true" }, decider, {
    discard: true,
  });
  assert.equal((await stored())[1]?.headers ?? "{}", "{}");
  await admin.decide("retry", first!.id, decider);
  await consumer.start(quietly);
  await booked(1);
  await send(payment("P1", "third"));
  assert.deepEqual([seen.length, await entries()], [1, []]);
  assert.deepEqual(JSON.parse(seen[0]!.headers["unsigned-fields"]!), {
    live: "false",
    reason: "ü\n",
    additionalData: { token: "TOKEN" },
  });
  assert.deepEqual(Object.keys(seen[0]!.data as object), [
    "pspReference",
    "merchantAccountCode",
    "merchantReference",
    "amount",
    "success",
  ]);
});

test("an event of SendGrid without an id is recognized by its content", async (t) => {
  const { open, bookings, codes } = await senderRoutes(t);
  const event = "unsubscribe";
  await open().send(
    sendgrid({ event, email: "a" }, { event, email: "b" }),
    sendgrid({ email: "b", event }, { event, email: "c" }),
  );
  assert.deepEqual([(await bookings()).length, await codes()], [3, []]);
});

test("a byte that is not UTF-8 sends only its own event to quarantine", async (t) => {
  const { open, entries, pool } = await senderRoutes(t);
  const seen: string[] = [];
  const { send } = open({ before: (message) => seen.push(message.text()!) });
  const events = ["ü", "BAD", "é"].map((note, n) => ({ sg_event_id: `e${n}`, id: `w${n}`, note }));
  for (const { sender, webhook } of [sendgrid(...events), whatsapp({ messages: events })]) {
    const payload = Buffer.from(JSON.stringify(webhook.json));
    payload[payload.indexOf("BAD") + 2] = 0xe9;
    await send({ sender, webhook: { payload } });
  }
  assert.deepEqual(seen.map((one) => /"note":"(.)"/.exec(one)![1]).sort(), ["é", "é", "ü", "ü"]);
  assert.deepEqual(
    (await entries()).map(({ error }) => error.includes("This event is not UTF-8")),
    [true, true],
  );
  const { rows } = await pool.query<{ payload: Buffer }>(
    "select payload from inbox.waiting order by position",
  );
  assert.equal(rows[0]!.payload.toString("latin1"), '{"sg_event_id":"e1","id":"w1","note":"BA\xe9"}');
});

test("Meta's contacts are parsed once, however many updates a request has", async (t) => {
  const { format } = senderIn(cases.meta.make({ secret: "s" }))!;
  const parse = t.mock.method(JSON, "parse");
  const parses = (count: number): number => {
    const body = JSON.stringify(
      cases.meta.request(
        Array.from({ length: count }, (_, n) => n),
        "",
      ).json,
    );
    parse.mock.resetCalls();
    assert.equal(format.read({ body }).length, count);
    return parse.mock.callCount();
  };
  assert.ok(parses(300) <= 10 * parses(30));
});
