import assert from "node:assert/strict";
import test from "node:test";
import { formats } from "../../../src/index.ts";
import { rabbitmq } from "../../../src/rabbitmq.ts";

const client = (): never => {
  throw new Error("not connected in this test");
};

const wrong: readonly (readonly [object, RegExp])[] = [
  [{ client: undefined }, /client must be a function that connects, .*\(\) => amqplib\.connect/],
  [{ client: { createChannel: () => undefined } }, /client must be a function that connects/],
  [{ client: "amqp://shop:s3cr3t@broker" }, /got "amqp:\/\/\*\*\*@broker"/],
  [{ queue: "" }, /queue must be a name/],
  [{ queue: "x".repeat(256) }, /queue must be a name/],
  [{ key: "header" }, /key must be/],
  [{ key: { header: "" } }, /key must be/],
  [{ prefetch: 0 }, /prefetch must be a whole number from 1 to 65535; got 0/],
  [{ prefetch: 65_536 }, /prefetch/],
  [{ queueFacts: { acknowledgementTimeoutMs: 0 } }, /queueFacts\.acknowledgementTimeoutMs/],
  [
    { management: { url: "http://user:pass@broker:15672" } },
    /management\.url must be .* without credentials/,
  ],
  [{ management: { url: "broker" } }, /management\.url/],
  [{ identity: "nonsense" }, /no format "nonsense"/],
  [{ identity: undefined }, /identity must be the route's format/],
];

test("wrong options fail where the source is made, naming field, rule and value", () => {
  for (const [given, message] of wrong) {
    assert.throws(
      () => rabbitmq({ client, queue: "q", identity: formats.rabbitmq({ producer: "shop" }), ...given }),
      {
        ...{ code: "invalid-option", message },
      },
    );
  }
});

test("a source can be stopped and closed that was never started", async () => {
  const source = rabbitmq({ client, queue: "q", identity: formats.rabbitmq({ producer: "shop" }) });
  assert.equal(source.name, "rabbitmq:q");
  await source.stop();
  await source.close();
  await source.close();
});
