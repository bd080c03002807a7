import assert from "node:assert/strict";
import test from "node:test";
import { createMessage, formats } from "../../src/index.ts";
import type { Format } from "../../src/message/formats/format.ts";
import { toFormat } from "../../src/message/formats/formats.ts";
import { parseEffectJson } from "../../src/message/large-integers.ts";
import { isRejected } from "../../src/message/message.ts";
import { meta } from "../../src/message/senders/meta.ts";
import { sendgrid } from "../../src/message/senders/sendgrid.ts";
import { jsonText } from "../../src/outbox/json-text.ts";

const large = "820982911946154508";
const jsonOf = (payload: string, headers = {}) =>
  createMessage({ producer: "shop", id: "1", payload, headers }).json();

test("an integer from 2^53 on is a string of its digits, wherever it stands", () => {
  for (const digits of [large, `-${large}`, "9007199254740992", "820982911946154500", "9".repeat(400)]) {
    assert.equal(jsonOf(digits), digits);
    assert.deepEqual(jsonOf(`\ufeff[${digits}]`), [digits]);
    assert.deepEqual(jsonOf(`{"a":1,"a":\n${digits},"b":[0,${digits}]}`), { a: digits, b: [0, digits] });
  }
  const form = { "content-type": "application/x-www-form-urlencoded" };
  assert.deepEqual(jsonOf(`payload=${encodeURIComponent(`{"id":${large}}`)}`, form), { id: large });
});

test("finds a large integer at every position, also behind other long digits", () => {
  for (let length = 0; length < 40; length++) {
    const before = "7".repeat(length);
    assert.deepEqual(jsonOf(`["${before}",9007199254740993]`), [before, "9007199254740993"]);
  }
});

test("all other values are those of JSON.parse", () => {
  const text = `{"a":[9007199254740991,-9007199254740991,0.30000000000000004,1e21,${large}.5,"x: ${large}"],"__proto__":1}`;
  assert.deepEqual(jsonOf(text), JSON.parse(text));
});

const body = `{"id":"e1","n":${large}}`;
const cloudEvent = `{"specversion":"1.0","id":"1","source":"s","type":"t","data":${body}}`;
const s3 = `"s3":{"bucket":{"name":"b"},"object":{"key":"k","sequencer":"1"}}`;
const sns = { Type: "Notification", MessageId: "1", TopicArn: "arn:aws:sns:x:1:t", Message: body };
const deliveries: Record<string, [Format, string, object?]> = {
  json: [formats.json({ producer: "shop", idPath: "/id" }), body],
  stripe: [toFormat("stripe"), body],
  "a CloudEvent": [toFormat("cloudevents"), cloudEvent],
  "a batch of CloudEvents": [
    toFormat("cloudevents"),
    `[${cloudEvent}]`,
    { "content-type": "application/cloudevents-batch+json" },
  ],
  EventBridge: [
    toFormat("eventbridge"),
    `{"id":"1","source":"s","account":"1","detail-type":"t","detail":${body}}`,
  ],
  S3: [toFormat("s3"), `{"Records":[{"eventName":"put",${s3},"n":${large}}]}`],
  SNS: [formats.sqs({ producer: "shop", idPath: "/id" }), JSON.stringify(sns)],
  "Debezium's outbox": [formats.debeziumOutbox({ producer: "shop" }), JSON.stringify(body), { id: "1" }],
  SendGrid: [sendgrid.format({ secret: "" }), `[{"sg_event_id":"1","event":"open","n":${large}}]`],
  Meta: [
    meta.format({ secret: "", verifyToken: "" }),
    `{"object":"page","entry":[{"id":"1","time":1,"changes":[{"field":"feed","value":${body}}]}]}`,
  ],
};

for (const [name, [format, text, headers]] of Object.entries(deliveries)) {
  test(`a message keeps the digits with ${name}`, () => {
    const [item] = format.read({ body: Buffer.from(text), headers });
    assert.ok(item?.kind === "message" && !isRejected(item.received));
    assert.match(JSON.stringify(item.received.json()), new RegExp(`"n":"${large}"`));
  });
}

test("a forwarded object is written as its sender wrote it, and a copied value as a string", () => {
  const text = `{"id":${large},"id_str":"${large}","items":[${large}]}`;
  const order = jsonOf(text) as { id: string };
  assert.equal(jsonText({ order }), `{"order":${text}}`);
  assert.equal(jsonText({ id: order.id }), `{"id":"${large}"}`);
  order.id = "1";
  assert.match(jsonText(order), /^\{"id":"1",/);
});

test("an effect's JSON loses no digit, and has the numbers that the program wrote", () => {
  assert.deepEqual(parseEffectJson(`[${large},${jsonText(2 ** 60)}]`), [large, 2 ** 60]);
});
