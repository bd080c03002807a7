import assert from "node:assert/strict";
import test from "node:test";
import { rabbitmqDestination, type RabbitmqDestinationOptions } from "../../../src/relay.ts";
import { isRefused, kindOf, type Answer } from "../../../src/relay/answer.ts";
import { effectOf } from "../../../src/relay/effect.ts";
import { taken } from "../../relay/support.ts";
import { onTestEnd, type Scope } from "../../support/cleanup.ts";
import { clientOf, testQueue } from "./support.ts";

function deliverer(
  t: Scope,
  options: RabbitmqDestinationOptions,
): (more?: Parameters<typeof taken>[0]) => Promise<Answer> {
  const destination = rabbitmqDestination(options);
  onTestEnd(t, () => destination.close?.());
  return async (more) =>
    destination.deliver!(effectOf("there", taken(more)), { signal: new AbortController().signal });
}

const refusalOf = (answer: Answer): string => (isRefused(answer) ? String(answer.error) : "");

test("an event without a subscriber is sent with mandatory: false, and the refusal names that option", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const exchange = `${at.queue}-events`;
  await at.admin.assertExchange(exchange, "topic", { autoDelete: true });
  await at.admin.bindQueue(at.queue, exchange, "order.paid");
  const options: RabbitmqDestinationOptions = {
    client: clientOf(at.url),
    exchange,
    routingKey: ({ type }) => type!,
  };
  assert.match(refusalOf(await deliverer(t, options)({ type: "order.created" })), /set mandatory: false/);
  const deliver = deliverer(t, { ...options, mandatory: false });
  for (const type of ["order.created", "order.paid"]) assert.equal(kindOf(await deliver({ type })), "sent");
  const got = await at.admin.get(at.queue, { noAck: true });
  assert.equal(got && got.fields.routingKey, "order.paid");
});

test("mandatory: false does not hide a missing exchange or queue", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const options = { client: clientOf(at.url), mandatory: false };
  const missing = `${at.queue}-missing`;
  assert.equal(kindOf(await deliverer(t, { ...options, exchange: missing })()), "again");
  assert.equal(kindOf(await deliverer(t, { ...options, queue: missing })()), "again");
});

test("properties arrive, and a wrong property refuses only its effect", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const options = { client: clientOf(at.url), queue: at.queue };
  const fixed = {
    replyTo: "replies",
    priority: 5,
    expiration: 315_360_000_000,
    appId: "shop",
    contentEncoding: "identity",
  };
  const deliver = deliverer(t, { ...options, properties: ({ key }) => ({ ...fixed, correlationId: key }) });
  const [wrong] = await Promise.all([deliver({ key: "é".repeat(128) }), deliver({ key: "order-1" })]);
  assert.match(refusalOf(wrong), /properties.correlationId must be a string of at most 255 bytes/);
  await deliverer(t, { ...options, properties: fixed })();
  for (const correlationId of ["order-1", undefined]) {
    const got = await at.admin.get(at.queue, { noAck: true });
    assert.ok(got !== false);
    const expected = { ...fixed, correlationId, expiration: "315360000000", deliveryMode: 2 };
    assert.deepEqual({ ...got.properties }, { ...got.properties, ...expected });
  }
});

test("wrong values of mandatory and properties are refused at the start", () => {
  const client = (): Promise<never> => Promise.reject(new Error("never"));
  const properties = [
    null,
    { priority: 256 },
    { expiration: -1 },
    { replyTo: 1 },
    { messageId: "a" },
    Promise.resolve({}),
  ];
  for (const wrong of [{ mandatory: "false" }, ...properties.map((one) => ({ properties: one }))])
    assert.throws(() => rabbitmqDestination({ client, exchange: "e", ...wrong } as never), {
      code: "invalid-option",
    });
});

test("numberHeaders arrive as numbers, and another text refuses only its effect", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const numberHeaders = ["x-delay", "schemaVersion", "at", "missing"];
  const deliver = deliverer(t, { client: clientOf(at.url), queue: at.queue, plain: true, numberHeaders });
  for (const text of ["", "soon", "0x10", "9007199254740993"])
    assert.match(refusalOf(await deliver({ headers: { "x-delay": text } })), /"x-delay" is in numberHeaders/);
  await deliver({ headers: { "x-delay": "5000", schemaVersion: "-1.5", at: "1900000000000", zip: "01234" } });
  const got = await at.admin.get(at.queue, { noAck: true });
  assert.deepEqual(got && { ...got.properties.headers }, {
    "x-delay": 5000,
    schemaVersion: -1.5,
    at: 1_900_000_000_000,
    zip: "01234",
  });
});
