import assert from "node:assert/strict";
import { test } from "node:test";
import { edifact, x12 } from "../../src/edi.ts";
import { formats, type formats as Formats } from "../../src/index.ts";
import { isRejected, type RejectedMessage } from "../../src/message/message.ts";
import { createItemReader } from "../../src/message/formats/read-items.ts";
import { recordEffect, testInbox } from "../inbox/support.ts";

const rejectedIn = (format: Formats.Format, delivery: Formats.RawDelivery): readonly RejectedMessage[] =>
  createItemReader(format).read(delivery).filter(isRejected);

const batch = (events: readonly unknown[]): Formats.RawDelivery => ({
  body: JSON.stringify(events),
  headers: { "content-type": "application/cloudevents-batch+json" },
});
const event = (id: string, data: unknown): object => ({
  specversion: "1.0",
  id,
  source: "s",
  type: "t",
  data,
});

test("a delivery of more messages than the limit is one rejection, whatever its format", () => {
  const isa = `ISA*00*${" ".repeat(10)}*00*${" ".repeat(10)}*ZZ*${"A".padEnd(15)}*ZZ*${"B".padEnd(15)}*260302*1200*U*00401*000000001*0*P*>~`;
  const floods: readonly (readonly [Formats.Format, string])[] = [
    [edifact(), "UNB+'".repeat(200_000)],
    [x12(), isa.repeat(10_001)],
    [x12({ unit: "group" }), `${isa}${"GS*PO*S*R*D*T*1~GE*1*1~".repeat(10_001)}IEA*10001*000000001~`],
    [formats.s3(), `{"Records":[${"1,".repeat(500_000)}1]}`],
    [formats.cloudevents(), `[${"1,".repeat(500_000)}{"specversion":"1.0"}]`],
    [formats.firstOf(formats.s3(), formats.cloudevents()), `[${"1,".repeat(500_000)}{"specversion":"1.0"}]`],
    [
      {
        ...formats.cloudevents(),
        read: () => Array.from({ length: 10_001 }, () => ({ kind: "ignored", reason: "" }) as const),
      },
      "{}",
    ],
  ];
  for (const [format, body] of floods) {
    const received = createItemReader(format).read({ body });
    assert.equal(received.length, 1, format.name);
    assert.ok(isRejected(received[0]!));
    assert.equal(received[0].rejected.code, "too-large", format.name);
    assert.match(received[0].rejected.text, /more than 10000 messages/);
    assert.equal(received[0].bytes!.length, body.length);
  }
});

test("a source may set a lower limit", () => {
  const reader = createItemReader(formats.cloudevents(), 3);
  const events = ["1", "2", "3", "4"].map((id) => event(id, 1));
  assert.equal(reader.read(batch(events.slice(0, 3))).length, 3);
  const [only, ...more] = reader.read(batch(events));
  assert.ok(isRejected(only!) && only.rejected.code === "too-large");
  assert.deepEqual(more, []);
});

test("a few unreadable messages of a delivery are rejected one by one, many are one rejection with a count", () => {
  const broken = (count: number): readonly unknown[] => [
    event("good", 1),
    ...Array.from({ length: count }, () => 1),
  ];
  assert.equal(rejectedIn(formats.cloudevents(), batch(broken(10))).length, 10);
  const delivery = batch(broken(5_000));
  const received = createItemReader(formats.cloudevents()).read(delivery);
  assert.deepEqual(
    received.map((one) => isRejected(one) || one.id),
    ["good", true],
  );
  const [{ rejected, bytes }] = received.filter(isRejected) as [RejectedMessage];
  assert.match(rejected.text, /^5000 of the 5001 messages in this delivery cannot be read\. The first: /);
  assert.equal(String(bytes), delivery.body);
});

test("a thousand payloads under one id in one request are one entry in quarantine", async (t) => {
  const { inbox, effects, quarantined } = await testInbox(t, {
    format: "cloudevents",
    webhook: { principal: () => ({ tenant: "mallory" }) },
  });
  const receiver = inbox.open(recordEffect).receiver();
  const { body, headers } = batch(Array.from({ length: 1_000 }, (_, i) => event("x", i)));
  const response = await receiver(
    new Request("http://inbox.test/", {
      method: "POST",
      headers: headers as Record<string, string>,
      body: body as string,
    }),
  );
  assert.equal(response.status, 202);
  assert.deepEqual(await effects(), { x: 1 });
  const entries = await quarantined();
  assert.deepEqual(
    entries.map(({ code }) => code),
    ["payload-conflict"],
  );
});

test("many copies of one id in one delivery are compared as the inbox compares payloads", async (t) => {
  const { inbox, effects, quarantined } = await testInbox(t, { fingerprint: { by: "json" } });
  const events = Array.from({ length: 13 }, (_, i) => JSON.stringify(event("x", { a: 1 }), undefined, i));
  const delivery = { ...batch([]), body: `[${events.join(",")}]` };
  const received = createItemReader(formats.cloudevents()).read(delivery);
  const outcomes = await inbox.processBatch(received, recordEffect);
  assert.deepEqual(
    outcomes.map(({ outcome }) => outcome),
    ["applied", ...Array.from({ length: 12 }, () => "duplicate")],
  );
  assert.deepEqual(await effects(), { x: 1 });
  assert.deepEqual(await quarantined(), []);
});
