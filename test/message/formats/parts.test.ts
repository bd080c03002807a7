import assert from "node:assert/strict";
import { test } from "node:test";
import { readKey } from "../../../src/brokers/message-key.ts";
import * as edi from "../../../src/edi.ts";
import { notesOf } from "../../../src/message/create-message.ts";
import * as formats from "../../../src/message/formats/public.ts";
import {
  documentFormatNames,
  needsProducer,
  type DocumentFormatName,
} from "../../../src/message/formats/formats.ts";
import { storedType } from "../../../src/message/formats/stored-type.ts";
import { formerIdentityOf } from "../../../src/message/former-identity.ts";
import { isRejected } from "../../../src/message/message.ts";
import { fingerprintOf } from "../../../src/message/same-payload.ts";
import { earliestTime } from "../../../src/message/sent-at.ts";
import { corpus } from "./corpus.ts";
import { readAll, readOne, refuseOne } from "./read.ts";

const at = "2026-01-01T10:00:00.000Z";
const inHeaders = {
  typeHeader: "X-Type",
  keyHeader: "x-key",
  tenantFrom: { header: "x-tenant" },
  timeHeader: "x-at",
};
const headers = { "x-type": "paid", "x-key": "alice", "x-tenant": "north", "x-at": at };
const inFields = { typePath: "/kind", keyPath: "/account", tenantFrom: { path: "/shop" }, timePath: "/at" };
const fields = { kind: "paid", account: "alice", shop: "north", at };

function make(
  name: formats.FormatName | DocumentFormatName,
  parts: formats.PartOptions = {},
): formats.Format {
  if (name === "as4" || name === "edifact" || name === "x12") return edi[name](parts);
  const id = (
    { json: { idPath: "/id" }, header: { idHeader: "id" }, sqs: { idFrom: "broker" } } as Record<
      string,
      object
    >
  )[name];
  return formats.byName(name, { ...id, ...(needsProducer(name) && { producer: "shop" }), ...parts });
}

const deliveries = [...corpus(), { body: "{}", headers: { "Nats-Msg-Id": "1" } }].map((delivery) => ({
  ...delivery,
  headers: { ...(delivery.headers as object | undefined), ...headers },
}));

for (const name of [...formats.names, ...documentFormatNames]) {
  test(`${name} takes type, key, tenant and time from headers, and keeps ids and fingerprints`, () => {
    const plain = make(name);
    const delivery = deliveries.find((one) => {
      const items = plain.read(one);
      return items.every((item) => item.kind === "message" && !isRejected(item.received));
    })!;
    const placed = readAll(make(name, inHeaders), delivery);
    assert.ok(placed.length > 0);
    assert.deepEqual(
      placed.map((one) => [
        one.type,
        one.key,
        one.tenant,
        one.time?.toISOString(),
        one.producer,
        one.id,
        fingerprintOf(one, "j"),
      ]),
      readAll(plain, delivery).map((one) => [
        "paid",
        "alice",
        "north",
        at,
        one.producer,
        one.id,
        fingerprintOf(one, "j"),
      ]),
    );
  });
}

const body = JSON.stringify({ id: "evt_1", ...fields });
const event = { specversion: "1.0", id: "1", source: "shop", type: "t", data: fields };
const withPayloads: Readonly<Partial<Record<formats.FormatName, formats.RawDelivery>>> = {
  json: { body },
  stripe: { body },
  header: { body, headers: { id: "1" } },
  nats: { body, headers: { "Nats-Msg-Id": "1" } },
  rabbitmq: { body, properties: { messageId: "1" } },
  github: { body, headers: { "x-github-delivery": "1" } },
  shopify: { body, headers: { "x-shopify-webhook-id": "1", "x-shopify-shop-domain": "s" } },
  "standard-webhooks": { body, headers: { "webhook-id": "1" } },
  "debezium-outbox": { body: JSON.stringify(body), headers: { id: "1" } },
  cloudevents: { body: JSON.stringify(event) },
  eventbridge: {
    body: JSON.stringify({ id: "1", source: "s", account: "1", "detail-type": "t", detail: fields }),
  },
  sqs: { body: JSON.stringify({ Type: "Notification", MessageId: "1", TopicArn: "arn:t", Message: body }) },
};

for (const [name, delivery] of Object.entries(withPayloads) as [formats.FormatName, formats.RawDelivery][]) {
  test(`${name} takes them from the payload that the handler gets, also when it was stored`, () => {
    const { type, key, tenant, time } = readOne(make(name, inFields), delivery);
    assert.deepEqual([type, key, tenant, time?.toISOString()], ["paid", "alice", "north", at]);
    assert.equal(storedType(make(name, inFields), readOne(make(name), delivery)), "paid");
    const { rejected, bytes } = refuseOne(make(name, { tenantFrom: { path: "/Shop" } }), delivery);
    assert.match(rejected.text, /^No tenant: the field "\/Shop" is missing\. .*\bshop\b/);
    assert.match(Buffer.from(bytes!).toString(), /"account":"alice"/);
  });
}

test("a format that does not read tenantPath or tenantHeader refuses it, and names tenantFrom", () => {
  const readers = (option: object, place: string): readonly string[] =>
    Object.entries(withPayloads)
      .filter(([name, one]) => {
        const delivery = { ...one, headers: { ...(one.headers as object | undefined), ...headers } };
        try {
          assert.equal(readOne(make(name as formats.FormatName, option), delivery).tenant, "north");
          return true;
        } catch (error) {
          assert.ok(String(error).includes(`Did you mean tenantFrom: { ${place} }?`), String(error));
          return false;
        }
      })
      .map(([name]) => name);
  assert.deepEqual(readers({ tenantPath: "/shop" }, "path"), ["json"]);
  assert.deepEqual(readers({ tenantHeader: "x-tenant" }, "header"), ["header", "nats"]);
  assert.throws(() => make("stripe", { tenantFrom: { path: "/shop", header: "x-tenant" } }), /either/);
});

test("Standard Webhooks have the body's type, and are not refused without a usable one", () => {
  const read = (text: string) =>
    readOne(formats.standardWebhooks(), { body: text, headers: { "webhook-id": "1" } });
  const message = read('{"type":"user.created"}');
  assert.equal(message.type, "user.created");
  assert.equal(storedType(formats.standardWebhooks(), message), "user.created");
  for (const text of ["a=b", '{"type":{}}', `{"type":"${"x".repeat(5_000)}"}`, '{"type":"\\u0000"}'])
    assert.equal(read(text).type, undefined);
});

test("a delivery without an id keeps its other parts for a repair", () => {
  const { identity, key, type } = refuseOne(make("rabbitmq", inFields), { body });
  assert.deepEqual([identity.tenant, key, type], ["north", "alice", "paid"]);
});

test("a tenant header with several values is refused", () => {
  const delivery = { body, headers: { "x-tenant": ["north", "south"] } };
  assert.match(refuseOne(make("stripe", inHeaders), delivery).rejected.text, /several values/);
});

test("a former identity is looked for under the message's tenant", () => {
  const delivery = { body, headers: { "x-github-delivery": "1", "x-github-hook-id": "7" } };
  assert.equal(formerIdentityOf(readOne(make("github", inFields), delivery))?.tenant, "north");
});

test("a time without a zone is read as UTC with a warning, and counts as 14 hours older", () => {
  const json = make("json", { timePath: "/at" });
  const cases = [
    [json, { id: 1, at: "2026-01-01T10:00:00.000000" }, at],
    [json, { id: 1, at: "2026-01-01 10:00" }, at],
    [json, { id: 1, at: "2026-01-01" }, "2026-01-01T00:00:00.000Z"],
    [formats.stripe(), { id: "1", created: "2026-01-01T10:00:00" }, at],
  ] as const;
  for (const [format, document, expected] of cases) {
    const message = readOne(format, { body: JSON.stringify(document) });
    assert.equal(message.time?.toISOString(), expected);
    assert.equal(earliestTime(message)?.getTime(), Date.parse(expected) - 14 * 3_600_000);
    assert.match(notesOf(message)?.warning ?? "", /without a zone/);
  }
  assert.equal(earliestTime(readOne(json, { body }))?.toISOString(), at);
});

test("files that json and header have done are not read again", () => {
  assert.equal(
    formats.json({ idPath: "/id", producer: "shop", tenantPath: "/shop", timePath: "/at" }).settings,
    '["shop",null,"/shop","/at"]',
  );
  assert.equal(
    formats.header({ idHeader: "id", producer: "shop", tenantHeader: "x-tenant" }).settings,
    '["shop","text","x-tenant"]',
  );
  assert.equal(make("stripe", { typePath: "/kind" }).settings, undefined);
});

test("a header with a whole number, as AMQP has them, is a key", () => {
  const given = { id: "1", account: 17 };
  assert.equal(readOne(make("header", { keyHeader: "account" }), { body: "{}", headers: given }).key, "17");
  assert.equal(readKey({ header: "account" }, { message: {}, part: "", headers: given }, assert.fail), "17");
});

test("null names no place", () => {
  const format = make("json", { keyHeader: null as never, typePath: null as never });
  assert.equal(readOne(format, { body: '{"id":"1"}' }).key, undefined);
});

test("a time header that is JSON's null gives no time", () => {
  for (const none of ["null", '{"schema":{"type":"int64"},"payload":null}']) {
    const delivery = { body: "{}", headers: { id: "1", at: none } };
    assert.equal(readOne(make("header", { timeHeader: "at" }), delivery).time, undefined);
  }
});
