import assert from "node:assert/strict";
import { test } from "node:test";
import { InboxError } from "../../../src/errors.ts";
import { cloudevents } from "../../../src/message/formats/cloudevents-format.ts";
import { custom } from "../../../src/message/formats/custom.ts";
import type { Extracted } from "../../../src/message/formats/custom.ts";
import { firstOf } from "../../../src/message/formats/first-of.ts";
import type { Format, RawDelivery } from "../../../src/message/formats/format.ts";
import {
  documentFormatNames,
  formatByName,
  formatNames,
  toFormat,
} from "../../../src/message/formats/formats.ts";
import { debeziumChange } from "../../../src/message/formats/debezium-change.ts";
import { eventbridge } from "../../../src/message/formats/eventbridge.ts";
import { s3 } from "../../../src/message/formats/s3.ts";
import { debeziumOutbox } from "../../../src/message/formats/debezium-outbox.ts";
import { header, nats } from "../../../src/message/formats/header.ts";
import { joinName, joinNameWithin } from "../../../src/message/formats/join-name.ts";
import { json } from "../../../src/message/formats/json.ts";
import { rabbitmq } from "../../../src/message/formats/rabbitmq.ts";
import { sqs } from "../../../src/message/formats/sqs.ts";
import { github, standardWebhooks, stripe } from "../../../src/message/formats/public.ts";
import * as fc from "fast-check";
import { allFormats } from "./corpus.ts";
import { ignoreOne, readOne, refuseOne } from "./read.ts";

const isInvalidOption = (error: unknown): boolean =>
  error instanceof InboxError && error.code === "invalid-option";

test("RabbitMQ: the message_id property is the id; without it there is none, and no other property stands in", () => {
  const read = (properties: object) =>
    readOne(rabbitmq({ producer: "orders" }), { body: "{}", properties, channel: "orders" });
  const message = read({ messageId: "m-1", type: "placed", timestamp: 1772439330, deliveryTag: 7 });
  assert.deepEqual([message.producer, message.id, message.type], ["orders", "m-1", "placed"]);
  assert.equal(message.time!.getTime(), 1772439330_000);
  assert.equal(read({ messageId: "1", timestamp: new Date(5) }).time!.getTime(), 5);
  for (const properties of [{}, { deliveryTag: 7, correlationId: "c" }, null, undefined, { messageId: "" }]) {
    assert.equal(
      refuseOne(rabbitmq({ producer: "orders" }), { body: "{}", properties, channel: "q" }).rejected.code,
      "no-identity",
    );
  }
  assert.equal(
    refuseOne(rabbitmq({ producer: "orders" }), { body: "{}", properties: { messageId: 7 }, channel: "q" })
      .rejected.code,
    "invalid-identity",
  );
});

test("Standard Webhooks and GitHub: the header that every attempt repeats", () => {
  const attempt = (timestamp: string) =>
    readOne(standardWebhooks({ producer: "acme" }), {
      headers: {
        "Webhook-Id": "msg_1",
        "webhook-timestamp": timestamp,
        "webhook-signature": `v1,${timestamp}`,
      },
      body: "{}",
    });
  assert.deepEqual([attempt("1").producer, attempt("1").id], ["acme", "msg_1"]);
  assert.equal(attempt("1").id, attempt("2").id);
  const svix = readOne(standardWebhooks(), {
    headers: { "svix-id": "msg_2" },
    body: "{}",
    channel: "/hooks",
  });
  assert.deepEqual([svix.producer, svix.id], ["standard-webhooks", "msg_2"]);
  const delivery = { headers: { "x-github-delivery": "d-1", "x-github-event": "push" }, body: "{}" };
  const push = readOne(github(), delivery);
  assert.deepEqual([push.producer, push.id, push.type], ["github", "d-1", "push"]);
  assert.equal(refuseOne(github(), { headers: {}, body: "{}" }).rejected.code, "no-identity");
  assert.equal(refuseOne(standardWebhooks(), { headers: {}, body: "{}" }).rejected.code, "no-identity");
  const hooked = { ...delivery, headers: { ...delivery.headers, "x-github-hook-id": "7" } };
  assert.deepEqual([readOne(github(), hooked).producer, readOne(github(), hooked).id], ["github|7", "d-1"]);
  assert.equal(readOne(github({ producer: "acme" }), hooked).producer, "acme|7");
});

test("JSON: fields by their pointers, whole numbers as they are written, never rounded", () => {
  const format = json({
    idPath: "/meta/id",
    producer: "p",
    keyPath: "/order",
    typePath: "/type",
    timePath: "/at",
    tenantPath: "/tenant",
  });
  const body =
    '{"meta":{"id":820982911946154508},"order":17,"type":"t","at":"2026-03-02T08:15:30Z","tenant":"eu"}';
  const message = readOne(format, { body });
  assert.deepEqual(
    [message.id, message.key, message.type, message.tenant, message.time!.toISOString()],
    ["820982911946154508", "17", "t", "eu", "2026-03-02T08:15:30.000Z"],
  );
  const ids = ["9007199254740993", "9007199254740992"].map(
    (id) => readOne(format, { body: `{"meta":{"id":${id}},"tenant":"eu"}` }).id,
  );
  assert.notEqual(ids[0], ids[1]);
  assert.equal(readOne(json({ idPath: "/0/a~1b", producer: "p" }), { body: '[{"a/b":"x"}]' }).id, "x");
});

test("JSON: a wrong id is refused, with the reason", () => {
  const refuse = (body: string | Uint8Array | null): string =>
    refuseOne(json({ idPath: "/id", producer: "p" }), { body }).rejected.code;
  for (const body of ["{}", '{"id":null}', '{"id":""}', '"id"', "[]", "7", '{"ID":"1"}']) {
    assert.match(refuse(body), /no-identity|malformed/, body);
  }
  for (const body of [
    '{"id":1.0}',
    '{"id":true}',
    '{"id":["1"]}',
    '{"id":{"toString":"1"}}',
    '{"id":"\\ud800"}',
    '{"id":"a\\u0000"}',
  ]) {
    assert.equal(refuse(body), "invalid-identity", body);
  }
  for (const body of ["{", "", null, Uint8Array.of(0xff), "[".repeat(1e6), '{"id":"1"}x'])
    assert.equal(refuse(body), "malformed");
  assert.equal(refuse('{"id":"a","id":"b"}'), "malformed");
  const nested = json({ idPath: "/meta/id", producer: "p" });
  assert.equal(refuseOne(nested, { body: '{"meta":{"id":"a","id":"b"}}' }).rejected.code, "malformed");
});

test("wrong pointers and header names fail at construction", () => {
  for (const idPath of ["id", "", undefined, 7])
    assert.throws(() => json({ idPath: idPath as string, producer: "p" }), isInvalidOption);
  assert.throws(() => json({ idPath: "/id", keyPath: "key", producer: "p" }), /keyPath/);
  assert.throws(() => header({ idHeader: "", producer: "p" }), isInvalidOption);
  assert.throws(() => sqs({ idPath: "eventId", producer: "p" }), isInvalidOption);
  assert.throws(() => firstOf(), isInvalidOption);
});

test("a format whose messages do not name their producer takes a name or a function, and never guesses", () => {
  const delivery = {
    body: '{"id":"1"}',
    channel: "orders",
    headers: { id: "1", "Nats-Msg-Id": "1" },
    properties: { messageId: "1", MessageId: "1" },
  };
  const makers: readonly ((options: object) => Format)[] = [
    (options) => debeziumOutbox(options),
    (options) => header({ idHeader: "id", ...options }),
    (options) => json({ idPath: "/id", ...options }),
    (options) => nats(options),
    (options) => rabbitmq(options),
    (options) => sqs({ idFrom: "broker", ...options }),
  ];
  for (const make of makers) {
    assert.equal(readOne(make({ producer: "shop" }), delivery).producer, "shop");
    assert.equal(make({ producer: "shop" }).lacksProducer, false);
    assert.equal(make({}).lacksProducer, true);
    assert.equal(refuseOne(make({}), delivery).rejected.code, "no-identity");
    const named = make({ producer: (channel: string) => `of ${channel}` });
    assert.equal(readOne(named, delivery).producer, "of orders");
    assert.equal(refuseOne(named, { ...delivery, channel: undefined }).rejected.code, "no-identity");
    assert.equal(refuseOne(make({ producer: () => assert.fail() }), delivery).rejected.code, "no-identity");
    for (const producer of ["", 7, "x".repeat(513)])
      assert.throws(() => make({ producer }), /producer must name the application that chose the ids/);
  }
  const body = JSON.stringify({ Type: "Notification", MessageId: "1", TopicArn: "arn:topic", Message: "{}" });
  const byTopic = sqs({ idFrom: "broker", producer: (channel) => channel });
  assert.equal(readOne(byTopic, { body, channel: "orders" }).producer, "arn:topic");
  const own = json({ idPath: "/id", producerPath: "/by" });
  assert.equal(readOne(own, { body: '{"id":"1","by":"shop"}', channel: "orders" }).producer, "shop");
  assert.equal(refuseOne(own, { body: '{"id":"1"}', channel: "orders" }).rejected.code, "no-identity");
});

test("header: id, key, type and tenant by name in any case; equal repeats are one, others none", () => {
  const names = {
    idHeader: "X-Event-Id",
    keyHeader: "x-key",
    typeHeader: "x-type",
    tenantHeader: "x-tenant",
  };
  const format = header({ ...names, producer: "p" });
  const headers = { "x-event-id": ["a", Buffer.from("a")], "X-Key": "k", "x-type": "t", "x-tenant": "7" };
  const message = readOne(format, { headers, body: "{}", tenant: "of the source" });
  assert.deepEqual([message.id, message.key, message.type, message.tenant], ["a", "k", "t", "7"]);
  const conflicts = [
    { "x-event-id": "a", "X-Event-ID": "b" },
    { "x-event-id": ["a", "b"] },
    { "x-event-id": "a,b", "X-EVENT-ID": "a" },
  ];
  for (const headers of conflicts)
    assert.equal(refuseOne(format, { headers, body: "{}" }).rejected.code, "invalid-identity");
});

test("firstOf passes on only what bears no sign of a format: a broken id is never replaced by another kind of id", () => {
  const format = firstOf(
    cloudevents(),
    header({ idHeader: "x-id", producer: "p" }),
    json({ idPath: "/id", producer: "p" }),
  );
  assert.equal(readOne(format, { headers: { "x-id": "h" }, body: '{"id":"j"}' }).id, "h");
  assert.equal(readOne(format, { headers: {}, body: '{"id":"j"}' }).id, "j");
  assert.equal(
    refuseOne(format, { headers: { "x-id": "a\0" }, body: '{"id":"j"}' }).rejected.code,
    "invalid-identity",
  );
  const broken = { specversion: "1.0", ce: 1, type: "t", source: "s", id: 7 };
  assert.equal(
    refuseOne(format, { headers: { "x-id": "h" }, body: JSON.stringify(broken) }).rejected.code,
    "malformed",
  );
  assert.equal(refuseOne(format, { headers: {}, body: "{}" }).rejected.code, "no-identity");
});

test("a function of the user's own is checked like any format, and may fail", () => {
  const run = (extract: () => unknown): Format => custom(extract as () => Extracted);
  const delivery = { body: "{}", key: "k" };
  const message = readOne(
    run(() => ({ id: "1", producer: "p" })),
    delivery,
  );
  assert.deepEqual([message.id, message.key, message.text()], ["1", "k", "{}"]);
  assert.equal(
    ignoreOne(
      run(() => ({ ignore: "a ping" })),
      delivery,
    ),
    "a ping",
  );
  assert.equal(
    refuseOne(
      run(() => ({ id: undefined, producer: "p" })),
      delivery,
    ).rejected.code,
    "no-identity",
  );
  assert.equal(
    refuseOne(
      run(() => ({ id: 7.5, producer: "p" })),
      delivery,
    ).rejected.code,
    "invalid-identity",
  );
  for (const nothing of [undefined, null, "id"])
    assert.equal(
      refuseOne(
        run(() => nothing),
        delivery,
      ).rejected.code,
      "no-identity",
    );
  const failing = refuseOne(
    run(() => {
      throw new TypeError("no such\u001b[2J field");
    }),
    delivery,
  );
  assert.equal(failing.rejected.code, "malformed");
  assert.ok(!failing.rejected.text.includes("\u001b"));
});

test("every format has its name in the registry, and unknown names are refused with the list", () => {
  assert.deepEqual(
    allFormats.map(({ name }) => name),
    [...formatNames, ...documentFormatNames],
  );
  assert.equal(toFormat("cloudevents").name, "cloudevents");
  assert.throws(() => formatByName("constructor" as "s3"), /cloudevents/);
  assert.throws(() => toFormat("as4" as "s3"), /import \{ as4 \} from "transactional-inbox\/edi"/);
  const own = custom(() => ({ ignore: "" }));
  assert.equal(toFormat(own), own);
});

test("joined names never run together", async () => {
  const part = fc
    .array(fc.constantFrom("a", "|", "%", "7", "C", "25"), { maxLength: 4 })
    .map((list) => list.join(""));
  await fc.assert(
    fc.property(
      fc.array(part, { minLength: 1, maxLength: 4 }),
      fc.array(part, { minLength: 1, maxLength: 4 }),
      (a, b) => {
        assert.equal(joinName(a) === joinName(b), JSON.stringify(a) === JSON.stringify(b));
        assert.equal(joinNameWithin(a, 1000), joinName(a));
      },
    ),
    { numRuns: 2000 },
  );
});

test("a message without an id is refused with the place that was looked at, and the names that were there", () => {
  const producer = "shop";
  const there = { headers: { "message-id": "secret-1", "content-type": "secret-2" } };
  const cases: readonly (readonly [Format, RawDelivery, string])[] = [
    [
      header({ idHeader: "messageId", producer }),
      { body: "{}", ...there },
      'No id: the header "messageId" is missing. The message has: message-id, content-type.',
    ],
    [
      header({ idHeader: "message-id", producer }),
      { body: "{}", headers: { "message-id": "" } },
      'No id: the header "message-id" is empty. The message has: message-id.',
    ],
    [
      header({ idHeader: "message-id", tenantHeader: "tenant", producer }),
      { body: "{}", ...there },
      'No tenant: the header "tenant" is missing. The message has: message-id, content-type.',
    ],
    [nats({ producer }), { body: "{}" }, 'No id: the header "Nats-Msg-Id" is missing. The message has none.'],
    [
      debeziumOutbox({ producer }),
      { body: "{}", ...there },
      'No id: the header "id" is missing. The message has: m',
    ],
    [
      rabbitmq({ producer }),
      { body: "{}", properties: { correlationId: "secret", type: undefined } },
      "No id: the property message_id is missing. The message has: correlationId.",
    ],
    [
      custom(() => ({ producer, id: undefined })),
      { body: "{}", ...there },
      "No id: the id that the function returned is missing. The message has: message-id, content-type.",
    ],
    [
      sqs({ producer, idFrom: "broker" }),
      { body: "{}" },
      "No id: the MessageId of the SQS message is missing. The message has none.",
    ],
    [
      sqs({ producer, idPath: "/meta/id" }),
      { body: '{"meta":{"ID":"secret"}}' },
      'No id: the field "/meta/id" is missing. The message has: ID.',
    ],
    [
      json({ producer, idPath: "/meta/id" }),
      { body: '{"ID":"secret"}' },
      'No id: the field "/meta/id" is missing. The message has: ID.',
    ],
    [
      json({ producerPath: "/by", idPath: "/id" }),
      { body: '{"id":"1"}' },
      'No producer: the field "/by" is missing. The message has: id.',
    ],
    [
      cloudevents(),
      { body: '{"specversion":"1.0","type":"t","source":"s"}' },
      "No id: the attribute id of the CloudEvent is missing. The message has: specversion, type, source.",
    ],
    [
      cloudevents(),
      { body: "{}", headers: { ce_id: "1" } },
      "No producer: the attribute source of the CloudEvent is missing. The message has: ce_id.",
    ],
    [stripe(), { body: '{"object":"event"}' }, 'No id: the field "id" is missing. The message has: object.'],
    [
      github(),
      { body: "{}", ...there },
      "No id: the header x-github-delivery is missing. The message has: message-id",
    ],
    [eventbridge(), { body: '{"id":"1"}' }, "No id: one of the fields source, account and detail-type"],
    [
      s3(),
      { body: '{"records":[]}' },
      "No id: the list Records of an S3 notification is missing. The message has: records.",
    ],
    [
      debeziumChange(),
      { body: '{"id":"1"}' },
      "No id: op or source.connector of a Debezium change is missing.",
    ],
  ];
  for (const [format, delivery, text] of cases) {
    const { rejected } = refuseOne(format, delivery);
    assert.equal(rejected.code, "no-identity", format.name);
    assert.ok(rejected.text.startsWith(text), rejected.text);
    assert.doesNotMatch(rejected.text, /secret/);
  }
  const hostile = Object.fromEntries(
    Array.from({ length: 1_000 }, (_, i) => [`\u001b[2J${i}${"x".repeat(999)}`, "1"]),
  );
  const { rejected } = refuseOne(nats({ producer }), { body: "{}", headers: hostile });
  assert.ok(rejected.text.length < 2_000 && rejected.text.endsWith(" and 980 more."));
  assert.doesNotMatch(rejected.text, /\u001b/);
});

test("an id that a client could not decode is refused, because several ids would become one (NEW-12)", () => {
  const decoded = Buffer.from("caf\u00e9", "latin1").toString();
  const deliveries: readonly (readonly [Format, RawDelivery])[] = [
    [rabbitmq({ producer: "p" }), { body: "{}", properties: { messageId: decoded } }],
    [nats({ producer: "p" }), { body: "{}", headers: { "Nats-Msg-Id": decoded } }],
    [header({ idHeader: "id", producer: "p" }), { body: "{}", headers: [["id", decoded]] }],
    [cloudevents(), { body: "{}", headers: { "cloudEvents:id": decoded, "cloudEvents:source": "s" } }],
  ];
  for (const [format, delivery] of deliveries) {
    const { rejected } = refuseOne(format, delivery);
    assert.equal(rejected.code, "invalid-identity", format.name);
    assert.match(rejected.text, /is not UTF-8/);
  }
});

test("what a user's function throws does not bring the payload into the error", () => {
  const format = custom(({ body }) => JSON.parse(String(body)) as Extracted);
  const { rejected } = refuseOne(format, { body: "PIN 4711" });
  assert.equal(rejected.text, "The function that reads the delivery failed: a SyntaxError");
});
