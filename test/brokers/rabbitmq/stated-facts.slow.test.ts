import { connect } from "amqplib";
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test, type TestContext } from "node:test";
import { RabbitmqConnection } from "../../../src/brokers/rabbitmq/connection.ts";
import { findQueueFacts } from "../../../src/brokers/rabbitmq/queue-facts.ts";
import { QueueProbe } from "../../../src/brokers/rabbitmq/queue-probe.ts";
import { formats } from "../../../src/index.ts";
import { rabbitmq, type Management, type RabbitmqClient } from "../../../src/rabbitmq.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testIntake } from "../../support/intake.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";
import { service } from "../../support/services/service.ts";
import { classic, clientOf, drive, idOf, queueAt, testQueue } from "./support.ts";

const quorum = { "x-queue-type": "quorum" };
const refused = { code: "invalid-option", message: /after 20 deliveries.*This is a quorum queue/ };

/** Debian has only RabbitMQ 3, so the connection names another version. */
const asVersion4 =
  (url: string): RabbitmqClient =>
  async () => {
    const made = await connect(url);
    made.connection.serverProperties.version = "4.2.5";
    return made;
  };

/** A management API that gives these answers about a quorum queue, and then repeats the last one. */
async function apiWith(t: TestContext, ...answers: object[]): Promise<Management> {
  const next = (): object | undefined => (answers.length > 1 ? answers.shift() : answers[0]);
  const server = createServer((_, response) => response.end(JSON.stringify({ type: "quorum", ...next() })));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => void server.close());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

// What RabbitMQ 4.2 reports of a quorum queue without a policy.
const plain = { delivery_limit: 20, effective_policy_definition: {} };

test("a quorum queue that is stated to be classic is refused, and its messages are untouched", async (t) => {
  const at = await testQueue(t, quorum);
  if (at === undefined) return;
  await at.publish("{}", { messageId: "a" });
  const options = { client: asVersion4(at.url), queue: at.queue };
  await assert.rejects(drive(t, { ...options, queueFacts: classic }), refused);
  const driven = await drive(t, { ...options, queueFacts: { deliveryLimit: "unlimited" } });
  const delivery = await driven.next();
  assert.deepEqual([idOf(delivery), delivery.redelivered], ["a", false]);
});

test("a classic queue needs no facts on RabbitMQ 4, and the question for its type does not auto-delete it", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const { queue } = await at.admin.assertQueue(`inbox-test-${randomUUID()}`, { autoDelete: true });
  at.admin.sendToQueue(queue, Buffer.from("{}"), { messageId: "a" });
  await at.admin.waitForConfirms();
  const driven = await drive(t, { client: asVersion4(at.url), queue, queueFacts: {} });
  const delivery = await driven.next();
  assert.deepEqual([idOf(delivery), delivery.redelivered, driven.warnings], ["a", false, []]);
});

test("a broker that misses the check is checked at the start, or the start fails", async (t) => {
  const at = await testQueue(t, quorum);
  if (at === undefined) return;
  for (const [outages, expected] of [
    [1, refused],
    [2, { code: "source-failed", message: /Cannot take messages.*down/ }],
  ] as const) {
    let attempts = 0;
    const source = rabbitmq({
      client: () => (++attempts > outages ? asVersion4(at.url)() : Promise.reject(new Error("down"))),
      queue: at.queue,
      identity: formats.rabbitmq({ producer: "shop" }),
    });
    onTestEnd(t, () => source.close());
    await source.check!(assert.fail);
    await assert.rejects(
      source.start(testIntake({ deliver: () => assert.fail("delivered"), end: assert.ifError })),
      expected,
    );
  }
});

test("a missing queue is reported as missing on RabbitMQ 4, and not as unsafe", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  await assert.rejects(drive(t, { client: asVersion4(at.url), queue: randomUUID(), queueFacts: {} }), {
    code: "source-failed",
    message: /NOT_FOUND/,
  });
});

test("a queue with x-expires is known to expire, whatever is stated", async (t) => {
  const at = await testQueue(t, { ...quorum, "x-expires": 600_000 });
  if (at === undefined) return;
  const connection = new RabbitmqConnection(clientOf(at.url), 60_000);
  onTestEnd(t, () => connection.close());
  assert.equal(await new QueueProbe(connection, at.queue, { expires: false }).expires(), true);
  const lasting = await queueAt(t, at, quorum);
  assert.equal(await new QueueProbe(connection, lasting.queue, { expires: false }).expires(), false);
});

test("the management API wins over each stated fact, and stated facts fill its gaps", async (t) => {
  const queueFacts = {
    type: "classic",
    deliveryLimit: "unlimited",
    deadLetterExchange: "dead",
    acknowledgementTimeoutMs: 9_000,
    singleActiveConsumer: false,
    expires: false,
  } as const;
  const factsWith = async (answer: object): Promise<unknown> =>
    findQueueFacts("q", { management: await apiWith(t, answer), queueFacts }, assert.fail);
  const answer = {
    delivery_limit: 20,
    arguments: { "x-single-active-consumer": true },
    effective_policy_definition: { "consumer-timeout": 5_000, expires: 60_000 },
  };
  assert.deepEqual(await factsWith(answer), {
    type: "quorum",
    deliveryLimit: 20,
    deadLetterExchange: "none",
    acknowledgementTimeoutMs: 5_000,
    singleActiveConsumer: true,
    expires: true,
  });
  assert.deepEqual(await factsWith({}), { ...queueFacts, type: "quorum" });
});

test("the start waits until the management API reports a new queue's policy, or a new policy", async (t) => {
  const at = await testQueue(t, quorum);
  if (at === undefined) return;
  const protectedQueue = { ...plain, effective_policy_definition: { "dead-letter-exchange": "dead" } };
  for (const early of [{}, plain]) {
    const management = await apiWith(t, early, early, protectedQueue);
    const driven = await drive(t, {
      client: asVersion4(at.url),
      queue: at.queue,
      management,
      queueFacts: {},
    });
    assert.deepEqual(driven.warnings, []);
  }
});

test("the wait ends, the error says if the API reports no policy, and its advice works", async (t) => {
  const at = await testQueue(t, quorum);
  if (at === undefined) return;
  const options = { client: asVersion4(at.url), queue: at.queue, timing: { statisticsMs: 600 } };
  const queueFacts = { deliveryLimit: "unlimited" } as const;
  await assert.rejects(drive(t, { ...options, management: await apiWith(t, plain), queueFacts }), refused);
  const management = await apiWith(t, {});
  await assert.rejects(drive(t, { ...options, management, queueFacts: {} }), {
    code: "invalid-option",
    message: /has not reported its policy.*statistics.*queueFacts: { deliveryLimit: "unlimited" }/,
  });
  assert.deepEqual((await drive(t, { ...options, management, queueFacts })).warnings, []);
});

test("a real queue that a policy protects starts right after it is declared", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  if (!requireOrSkip(t, facts.management !== undefined, "this broker has no management API")) return;
  const { username, password } = new URL(facts.url);
  const management = { url: facts.management!, username, password };
  const queue = `inbox-test-${randomUUID()}`;
  const policy = (method: string, body?: object): Promise<Response> =>
    fetch(`${management.url}/api/policies/%2F/${queue}`, {
      method,
      headers: { authorization: `Basic ${btoa(`${username}:${password}`)}` },
      body: body === undefined ? null : JSON.stringify(body),
    });
  assert.ok((await policy("PUT", { pattern: queue, definition: { "dead-letter-exchange": "" } })).ok);
  onTestEnd(t, async () => void (await policy("DELETE")));
  const at = await queueAt(t, facts, quorum, queue);
  const timing = { statisticsMs: 120_000 };
  const driven = await drive(t, { client: asVersion4(at.url), queue, management, queueFacts: {}, timing });
  await at.publish("{}", { messageId: "a" });
  assert.deepEqual([idOf(await driven.next()), driven.warnings], ["a", []]);
});
