import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { isPassing } from "../../../src/brokers/kafka/kafkajs-errors.ts";

const require = createRequire(import.meta.url);
const Broker = require("kafkajs/src/broker") as new (options: object) => { metadata(): Promise<unknown> };
const { KafkaJSNonRetriableError } = require("kafkajs") as {
  KafkaJSNonRetriableError: new (error: unknown, options: object) => Error;
};

test("kafkajs's error for a broker that is not connected yet counts as passing, also when it is wrapped", async () => {
  const broker = new Broker({ connectionPool: {}, logger: { namespace: () => ({}) } });
  const cause = await broker.metadata().catch((error: unknown) => error);
  assert.match(String(cause), /not connected/);
  assert.deepEqual(
    [cause, new KafkaJSNonRetriableError(cause, { cause }), new Error("Not authorized")].map(isPassing),
    [true, true, false],
  );
});
