import { connect } from "amqplib";
import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import test from "node:test";
import type { Management } from "../../../src/brokers/rabbitmq/management.ts";
import { QueueProbe } from "../../../src/brokers/rabbitmq/queue-probe.ts";
import { RabbitmqConnection } from "../../../src/brokers/rabbitmq/connection.ts";
import {
  dropRefusal,
  findQueueFacts,
  timeoutWarning,
  type QueueFacts,
} from "../../../src/brokers/rabbitmq/queue-facts.ts";
import { service } from "../../support/services/service.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { requireOrSkip } from "../../support/require-or-skip.ts";
import { clientOf, drive, idOf, queueAt, until } from "./support.ts";

const askQueueFacts = async (management: Management, queue: string): Promise<QueueFacts> =>
  (await findQueueFacts(queue, { management, queueFacts: {} }, assert.fail))!;

const quorum = { type: "quorum" } as const;
type Case = QueueFacts & { readonly version?: string };
const table: readonly (readonly [string, Case, number, readonly RegExp[]])[] = [
  ["nothing is known of RabbitMQ 3", { version: "3.13.7" }, 30_000, []],
  [
    "nothing is known of RabbitMQ 4",
    { version: "4.1.0" },
    30_000,
    [/management.*queueFacts.*allowDrops: true/],
  ],
  ["a classic queue of RabbitMQ 4", { type: "classic", version: "4.1.0" }, 30_000, []],
  ["a classic queue", { type: "classic" }, 30_000, []],
  ["a quorum queue without a limit", { ...quorum, version: "3.13.7" }, 30_000, []],
  ["a quorum queue of RabbitMQ 4", { ...quorum, version: "4.1.0" }, 30_000, [/after 20 deliveries/]],
  ["one whose limit is lifted", { ...quorum, version: "4.1.0", deliveryLimit: "unlimited" }, 30_000, []],
  ["one with a negative limit", { ...quorum, version: "4.1.0", deliveryLimit: -1 }, 30_000, []],
  [
    "a limit and a dead-letter exchange",
    { ...quorum, deliveryLimit: 5, deadLetterExchange: "dlx" },
    30_000,
    [],
  ],
  [
    "a limit and none",
    { ...quorum, deliveryLimit: 5, deadLetterExchange: "none" },
    30_000,
    [/after 5 deliveries/],
  ],
  ["a handler as long as the timeout", { type: "classic" }, 1_800_000, [/1800000 ms.*store-first/]],
  [
    "a shorter timeout",
    { type: "classic", acknowledgementTimeoutMs: 20_000 },
    30_000,
    [/30000 ms, but after 20000 ms/],
  ],
];

for (const [what, { version = "", ...facts }, handlerTimeoutMs, expected] of table) {
  test(`objects where the broker would drop or take back, and only there: ${what}`, () => {
    const warnings = [dropRefusal(facts, version), timeoutWarning(facts, handlerTimeoutMs)].filter(
      (text) => text !== undefined,
    );
    assert.equal(warnings.length, expected.length, warnings.join("\n"));
    for (const [i, pattern] of expected.entries()) assert.match(warnings[i]!, pattern);
  });
}

test("the management API of a real broker tells the queue's type, limit and dead-letter exchange", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  if (!requireOrSkip(t, facts.management !== undefined, "this broker has no management API")) return;
  const management = { url: facts.management! };
  const limited = await queueAt(t, facts, { "x-queue-type": "quorum", "x-delivery-limit": 3 });
  // The API reports the policy with the queue's first statistics.
  await until(async () => (await askQueueFacts(management, limited.queue)).deadLetterExchange !== undefined);
  const told = await askQueueFacts(management, limited.queue);
  assert.deepEqual(told, {
    type: "quorum",
    deliveryLimit: 3,
    deadLetterExchange: "none",
    acknowledgementTimeoutMs: undefined,
    singleActiveConsumer: false,
    expires: false,
  });
  const kept = await queueAt(t, facts, {
    ...{ "x-queue-type": "quorum", "x-delivery-limit": 3 },
    "x-dead-letter-exchange": limited.queue,
  });
  const exchange = async () => (await askQueueFacts(management, kept.queue)).deadLetterExchange;
  const connection = await connect(facts.url);
  onTestEnd(t, () => connection.close());
  const channel = await connection.createChannel();
  assert.equal(await exchange(), "none", "the exchange does not exist");
  await channel.assertExchange(limited.queue, "fanout", { autoDelete: true });
  assert.equal(await exchange(), "none", "no queue is bound to the exchange");
  await channel.bindQueue(limited.queue, limited.queue, "");
  assert.equal(await exchange(), limited.queue);

  await assert.rejects(
    drive(t, {
      client: clientOf(facts.url),
      queue: limited.queue,
      management,
      queueFacts: {},
      timing: { statisticsMs: 0 },
    }),
    {
      code: "invalid-option",
      message: /after 3 deliveries/,
    },
  );
  const quiet = await drive(t, {
    ...{ client: clientOf(facts.url), queue: kept.queue, management, queueFacts: {} },
  });
  assert.deepEqual(quiet.warnings, []);
});

test("a stream is refused: nothing is settled there", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  const stream = await queueAt(t, facts, { "x-queue-type": "stream" });
  const client = clientOf(facts.url);
  await assert.rejects(drive(t, { client, queue: stream.queue, queueFacts: { type: "stream" } }), {
    code: "source-failed",
    message: /is a stream/,
  });
});

test("a stream is refused even if no option names its type", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  const stream = await queueAt(t, facts, { "x-queue-type": "stream" });
  const driven = await drive(t, { client: clientOf(facts.url), queue: stream.queue, queueFacts: {} });
  await stream.publish("{}", { messageId: "a" });
  assert.match(String(await driven.ended), /is a stream/);
});

for (const type of ["classic", "quorum"]) {
  test(`a forwarded x-stream-offset in a ${type} queue ends nothing and disturbs no other message`, async (t) => {
    const facts = await service(t, "rabbitmq");
    if (facts === undefined) return;
    const at = await queueAt(t, facts, { "x-queue-type": type });
    const ids = ["a", "b", "c"];
    for (const messageId of ids) await at.publish("{}", { messageId, headers: { "x-stream-offset": 7 } });
    const client = clientOf(facts.url);
    const connection = new RabbitmqConnection(client, 60_000);
    assert.equal(await new QueueProbe(connection, at.queue, {}).isStream(), false);
    await connection.close();
    const driven = await drive(t, { client, queue: at.queue, queueFacts: {}, prefetch: 1 });
    for (const id of ids) {
      const delivery = await driven.next();
      assert.deepEqual([idOf(delivery), delivery.redelivered], [id, false]);
      await driven.settle(delivery);
    }
    assert.equal(await Promise.race([driven.ended, Promise.resolve("running")]), "running");
  });
}

test("the delivery limit is the one in force, and -1 lifts no other limit", async (t) => {
  let answer = {};
  const server = createServer((_, response) => response.end(JSON.stringify(answer)));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const [told, argument, policy, expected] of [
    [2, 2, -1, 2],
    [undefined, 2, -1, 2],
    [undefined, -1, 5, 5],
    [7, undefined, undefined, 7],
    ["unlimited", -1, undefined, "unlimited"],
    [undefined, undefined, -1, "unlimited"],
  ]) {
    answer = {
      delivery_limit: told,
      arguments: { "x-delivery-limit": argument },
      effective_policy_definition: { "delivery-limit": policy },
    };
    assert.equal((await askQueueFacts({ url }, "q")).deliveryLimit, expected, JSON.stringify(answer));
  }
});

test("a management API that does not answer, or says no, is a warning without credentials, and nothing more", async (t) => {
  const facts = await service(t, "rabbitmq");
  if (facts === undefined) return;
  const server = createServer((_, response) => response.writeHead(401).end("no"));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => void server.close());
  const { port } = server.address() as AddressInfo;
  const { queue } = await queueAt(t, facts);
  const management = { url: `http://127.0.0.1:${port}`, username: "ops", password: "s3cr3t-w0rd" };
  const driven = await drive(t, { client: clientOf(facts.url), queue, management, queueFacts: {} });
  assert.match(driven.warnings.join("\n"), /management API could not be asked.*answered 401/);
  assert.doesNotMatch(driven.warnings.join("\n"), /s3cr3t/);
});
