import assert from "node:assert/strict";
import { test } from "node:test";
import { as4, edifact, x12 } from "../../../src/edi.ts";
import { notesOf } from "../../../src/message/create-message.ts";
import { computeFingerprint, type Fingerprint } from "../../../src/message/fingerprint.ts";
import * as formats from "../../../src/message/formats/public.ts";
import { formerIdentityOf } from "../../../src/message/former-identity.ts";
import type { Message } from "../../../src/message/message.ts";
import { fingerprintOf, hasPayload } from "../../../src/message/same-payload.ts";
import { ignoreOne, readOne, refuseOne } from "./read.ts";

const stored = (message: Message): Fingerprint => fingerprintOf(message, "j");
const read = (format: formats.Format, value: object, key?: string | null): Message =>
  readOne(format, { body: JSON.stringify(value), key });

test("Stripe's count of open deliveries is not a conflict, even with a fingerprint that includes it", () => {
  const event = { id: "evt_1", amount: 5, pending_webhooks: 3 };
  const first = read(formats.stripe(), event);
  for (const fingerprint of [stored(first), first.fingerprint("j"), first.fingerprint("b")]) {
    assert.ok(hasPayload(read(formats.stripe(), { ...event, pending_webhooks: 0 }), fingerprint));
    assert.ok(!hasPayload(read(formats.stripe(), { ...event, amount: 6 }), fingerprint));
  }
  assert.equal(fingerprintOf(first, "j-/sentAt").mode, "j-/pending_webhooks,/sentAt");
  assert.equal(fingerprintOf(first, "b").mode, "b");
});

test("a thin event of Stripe has a key and a time", () => {
  const created = "2026-01-01T10:00:00.000Z";
  const { key, time } = read(formats.stripe(), { id: "evt_1", created, related_object: { id: "in_1" } });
  assert.deepEqual([key, time?.toISOString()], ["in_1", created]);
});

test("with several formats, the one that reads a message says how it is compared", () => {
  const own = { ...formats.json({ idPath: "/no", producer: "shop" }), fingerprint: { by: "bytes" } } as const;
  const format = formats.toFormat(formats.firstOf(formats.stripe(), own));
  assert.deepEqual(
    [{ id: "evt_1" }, { no: 1 }].map((value) => stored(read(format, value)).mode),
    ["j-/pending_webhooks", "b"],
  );
});

test("an S3 record stays as it came, and matches the fingerprint of release 0.1.0", () => {
  const record = (sequencer: string): object => ({
    eventName: "Put",
    s3: { bucket: { name: "b" }, object: { key: "k", sequencer } },
  });
  const message = read(formats.s3(), { Records: [record("0A80")] });
  assert.deepEqual([message.id, message.json()], ["Put|0A8||k", record("0A80")]);
  assert.ok(hasPayload(message, computeFingerprint("j", JSON.stringify(record("0A8")))));
});

test("each reading of a row by a Debezium snapshot is a message, and a change still needs its position", () => {
  const row = (source: object, op = "r"): object => ({ after: { id: 1 }, source, op });
  const format = formats.debeziumChange();
  const postgresql = { connector: "postgresql", lsn: null, ts_ms: 7 };
  assert.equal(read(format, row(postgresql), "1").id, "snapshot|7|r|1");
  assert.equal(
    refuseOne(format, { body: JSON.stringify(row(postgresql, "u")) }).rejected.code,
    "no-identity",
  );
  const mysql = read(format, row({ connector: "mysql", file: "", pos: 0, row: 0, ts_ms: 8 }), "1");
  assert.deepEqual([mysql.id, formerIdentityOf(mysql)?.id], ["snapshot|8|r|1", "|0|0|r|1"]);
  assert.match(notesOf(read(format, row(postgresql)))?.warning ?? "", /without its Kafka key/);
  assert.equal(notesOf(read(format, row(postgresql), null))?.warning, undefined);
});

test("a time is read if it can mean only one moment, and rejected otherwise", () => {
  const format = formats.json({ idPath: "/id", timePath: "/at", producer: "shop" });
  const ms = Date.UTC(2026, 0, 1, 10);
  const texts = [
    "2026-01-01 10:00:00+00",
    "2026-01-01T06:30-0330",
    "20260101T100000Z",
    "2026-01-01T11:00:00+01:00[Europe/Paris]",
    "Thu, 01 Jan 2026 10:00:00 GMT",
  ];
  for (const at of [...texts, ms / 1e3, ms, ms * 1e3, String(ms)])
    assert.equal(read(format, { id: 1, at }).time?.getTime(), ms, String(at));
  for (const at of ["01/02/2026", "2026-02-30T10:00Z", 20260101, true, {}])
    assert.match(
      refuseOne(format, { body: JSON.stringify({ id: 1, at }) }).rejected.text,
      /"\/at" must be a time/,
    );
  assert.match(notesOf(read(format, { id: 1 }))?.warning ?? "", /no usable time/);
  const properties = { messageId: "1", timestamp: ms };
  assert.equal(readOne(formats.rabbitmq({ producer: "shop" }), { body: "", properties }).time?.getTime(), ms);
});

test("a message without its tenant is rejected", () => {
  const format = formats.json({ idPath: "/id", tenantPath: "/tenant", producer: "shop" });
  assert.match(
    refuseOne(format, { body: '{"id":1,"Tenant":"a"}' }).rejected.text,
    /No tenant.*has: id, Tenant/,
  );
});

const edifactInvoice = (isTest = false): string =>
  `UNA:+.? 'UNB+UNOC:3+MI?+LL:14+BAKERY:14+261220:1000+4711${isTest ? "++++++1" : ""}'UNH+1+INVOIC'${"FTX+it?'s'MOA+9:500000'".repeat(10)}UNT+22+1'UNZ+1+4711'`;
const x12Invoice = (isTest = false): string =>
  `ISA*00*          *00*          *ZZ*MILL           *ZZ*BAKERY         *261220*1000*U*00401*000004711*0*${isTest ? "T" : "P"}*>~` +
  `GS*IN*MILL*BAKERY*20261220*1000*7*X*004010~ST*810*0001~${"TDS*50000~".repeat(10)}SE*12*0001~GE*1*7~IEA*1*000004711~`;
const wrap = (text: string, width: number, end = "\r\n"): string =>
  text.match(new RegExp(`.{1,${width}}`, "g"))!.join(end);

for (const [format, invoice] of [
  [edifact(), edifactInvoice],
  [x12(), x12Invoice],
] as const) {
  test(`${format.name} in lines of any width is read as in one line`, () => {
    const partsOf = (body: string): unknown => {
      const message = readOne(format, { body });
      return { ...message, text: message.text() };
    };
    for (let width = 1; width <= 132; width++) {
      assert.deepEqual(partsOf(wrap(invoice(), width, "\n")), partsOf(invoice()), `${width}`);
      assert.deepEqual(partsOf(`\ufeff${wrap(invoice(), width)}\r\n\x1a`), partsOf(invoice()), `${width}`);
      assert.match(ignoreOne(format, { body: wrap(invoice(true), width) }), /indicator/);
    }
    assert.match(refuseOne(format, { body: Buffer.from(invoice(), "utf16le") }).rejected.text, /UTF-16/);
  });
}

test("other line breaks stay in an interchange, and are not a conflict", () => {
  const plain = readOne(edifact(), { body: edifactInvoice() });
  const bySegment = edifactInvoice().replace(/(?<!\?)'(?!$)/g, "'\r\n");
  for (const body of [bySegment, edifactInvoice().replace("it?", "i\nt?")]) {
    assert.equal(readOne(edifact(), { body }).text(), body);
    assert.ok(hasPayload(readOne(edifact(), { body }), stored(plain)));
  }
  assert.ok(hasPayload(plain, computeFingerprint("j", bySegment)));
  assert.ok(!hasPayload(plain, computeFingerprint("j", bySegment.replace("500", "501"))));
});

/** Segments without their terminator, the terminator, and what may stand between segments. */
const layouts = [
  [
    edifact(),
    ["UNA:+.? ", "UNB+UNOC:3+A+B+261220:1000+R??", "UNH+1+INVOIC", "FTX+it?' s 5", "UNT+3+1", "UNZ+1+R??"],
    "'",
  ],
  [x12(), x12Invoice().replace("TDS*50000", "TDS*5?").split("~").slice(0, -1), "~"],
  [x12({ unit: "group" }), x12Invoice().split("~").slice(0, -1), "~"],
] as const;

for (const [format, segments, terminator] of layouts) {
  test(`copies of ${format.name} ${format.settings} with any white space between segments are duplicates`, () => {
    const usual = ["", "\n", "\r\n"];
    const bodies = [...usual, "\r", " \n", "   \r\n", "\t\n\n", " "].map(
      (gap) => segments.join(terminator + gap) + terminator + gap,
    );
    const copies = bodies.map((body) => readOne(format, { body }));
    for (const [i, first] of copies.entries()) {
      for (const copy of copies) assert.ok(hasPayload(copy, stored(first)));
      const ofEarlierRelease = first.fingerprint("j");
      assert.ok(hasPayload(first, ofEarlierRelease));
      if (i < usual.length) assert.deepEqual(stored(first), ofEarlierRelease);
      for (const changed of [bodies[i]!.replace(/([ *])5/, "$16"), bodies[i]!.replace(/([ *])5/, "$1 5")])
        assert.ok(!hasPayload(readOne(format, { body: changed }), stored(first)));
    }
  });
}

test("X12 whose terminator is the line end is a duplicate with any line end", () => {
  const copies = ["\n", "\r\n", "\r"].map((end) =>
    readOne(x12(), { body: x12Invoice().replaceAll("~", end) }),
  );
  for (const first of copies) for (const copy of copies) assert.ok(hasPayload(copy, stored(first)));
});

test("a delivery with an empty part of its identity is refused", () => {
  const record = { eventName: "Put", s3: { bucket: { name: "b" }, object: { key: "", sequencer: "1" } } };
  const cases = [
    [x12(), x12Invoice().replace("MILL", "    "), /names no sender/],
    [as4(), String(as4Message("", "").body).replace("mill", ""), /No producer/],
    [formats.eventbridge(), '{"id":"1","source":"","account":"1","detail-type":"t"}', /No id/],
    [formats.s3(), JSON.stringify({ Records: [record] }), /No id/],
  ] as const;
  for (const [format, body, reason] of cases) assert.match(refuseOne(format, { body }).rejected.text, reason);
});

test("a wrapped interchange knows how release 0.1.0 stored it", () => {
  for (const end of ["\r\n", "\n", "\r"]) {
    const body = wrap(edifactInvoice(), 33, end);
    const message = readOne(edifact(), { body });
    assert.equal(formerIdentityOf(message)?.producer, `MI+LL|14|BAK${end}ERY|14`);
    assert.ok(hasPayload(message, computeFingerprint("j", body)));
  }
});

const as4Message = (header: string, body: string): formats.RawDelivery => ({
  body: `--b\r\n\r\n<s:Envelope xmlns:s="http://www.w3.org/2003/05/soap-envelope" xmlns:x="http://www.w3.org/2001/04/xmlenc#"><s:Header>${header}
<Messaging xmlns="http://docs.oasis-open.org/ebxml-msg/ebms/v3.0/ns/core/200704/"><UserMessage>
<MessageInfo><Timestamp>2026-01-01T10:00:00</Timestamp><MessageId>m1</MessageId></MessageInfo>
<PartyInfo><From><PartyId>mill</PartyId></From></PartyInfo><PayloadInfo><PartInfo/><PartInfo href="cid:a"/></PayloadInfo>
</UserMessage></Messaging></s:Header><s:Body>${body}</s:Body></s:Envelope>\r\n--b\r\nContent-ID: <a>\r\n\r\nnote\r\n--b--\r\n`,
});

test("AS4: the handler gets the body and the attachment, and never cipher text", () => {
  const message = readOne(as4(), as4Message("", "<invoice/>"));
  assert.deepEqual(
    (message.json() as { base64: string }[]).map(({ base64 }) => atob(base64)),
    ["<invoice/>", "note"],
  );
  assert.equal(message.time?.toISOString(), "2026-01-01T10:00:00.000Z");
  assert.ok(hasPayload(message, computeFingerprint("j", "note")));
  for (const delivery of [
    as4Message('<x:CipherReference URI="cid:a"/>', ""),
    as4Message("", "<x:EncryptedData/>"),
  ])
    assert.match(refuseOne(as4(), delivery).rejected.text, /encrypted/);
});
