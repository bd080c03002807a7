import assert from "node:assert/strict";
import test from "node:test";
import { Kafka } from "kafkajs";
import { verifyPushToken } from "../../src/brokers/pubsub/push-token.ts";
import { as4, edifact, x12 } from "../../src/edi.ts";
import { codeOf } from "../../src/errors.ts";
import { documents, formats, ndjson } from "../../src/index.ts";
import { kafka, kafkajs } from "../../src/kafka.ts";
import { nats } from "../../src/nats.ts";
import { pubsub, pubsubMessageId, pubsubPush } from "../../src/pubsub.ts";
import { rabbitmq } from "../../src/rabbitmq.ts";
import * as relay from "../../src/relay.ts";
import { askRabbitmq } from "../../src/retention.ts";
import { sqs } from "../../src/sqs.ts";

// Nothing here is started, so nothing connects.
const never = (): never => assert.fail("It must not be called.");
const url = "http://127.0.0.1:1/orders";
const identity = "cloudevents";
const ofKafka = { client: kafkajs(Kafka, {}), topics: ["orders"], groupId: "g", identity };
const ofRabbitmq = { client: never, queue: "q", identity };
const ofNats = { jetstream: { consumers: { get: never } }, stream: "s", consumer: "c", identity };
const verify = { client: { verifyIdToken: never }, audience: "a", serviceAccount: "push@shop.example" };

/** Each function, options that it takes, and the name that one of them is misspelt for. */
const misspelt: readonly (readonly [(options: never) => unknown, object, string])[] = [
  [kafka, { ...ofKafka, tenent: "a" }, "tenant"],
  [(options) => kafkajs(Kafka, {}, options), { fromBegining: true }, "fromBeginning"],
  [rabbitmq, { ...ofRabbitmq, prefech: 1 }, "prefetch"],
  [rabbitmq, { ...ofRabbitmq, key: { header: "k", heder: "k" } }, "header"],
  [rabbitmq, { ...ofRabbitmq, management: { url, usernam: "a" } }, "username"],
  [rabbitmq, { ...ofRabbitmq, queueFacts: { expire: true } }, "expires"],
  [(options) => askRabbitmq(options, "q"), { url, vhosts: "/" }, "vhost"],
  [nats, { ...ofNats, keys: "subject" }, "key"],
  [sqs, { queueURL: url }, "queueUrl"],
  [pubsub, { subscriptions: "s" }, "subscription"],
  [pubsubPush, { unwraped: true }, "unwrapped"],
  [ndjson, { maxLineByte: 1 }, "maxLineBytes"],
  [documents, { maxFileByte: 1 }, "maxFileBytes"],
  [relay.httpDestination, { url, header: {} }, "headers"],
  [relay.httpDestination, { url, tls: { certs: "" } }, "cert"],
  [relay.webhookDestination, { endpiont: never }, "endpoint"],
  [relay.kafkaDestination, { topics: "t" }, "topic"],
  [relay.natsDestination, { subjects: "s" }, "subject"],
  [relay.pubsubDestination, { topics: "t" }, "topic"],
  [relay.sqsDestination, { timeoutMS: 1 }, "timeoutMs"],
  [relay.rabbitmqDestination, { routingkey: "k" }, "routingKey"],
  [relay.rabbitmqDestination, { client: never, queue: "q", properties: { replyto: "r" } }, "replyTo"],
  [formats.json, { idPath: "/id", tenantFrom: { path: "/t", heder: "t" } }, "header"],
  ...[
    ...formats.names.map((name) => (options: never) => formats.byName(name, options)),
    ...[as4, edifact, x12, pubsubMessageId],
  ].map((make) => [make, { keyPaht: "/k" }, "keyPath"] as const),
];

test("a misspelt option throws, and the error names the right one", async () => {
  for (const [make, options, name] of misspelt)
    await assert.rejects(async () => make(options as never), {
      code: "invalid-option",
      message: new RegExp(`^There is no option .* Did you mean ${name}\\?`),
    });
  const misspeltToken = { ...verify, audiences: "a" };
  assert.throws(() => verifyPushToken(misspeltToken as never, never), /no option verify\.audiences/);
});

test("an option that is gone throws, so that nobody relies on it", () => {
  const gone: readonly (readonly [(options: never) => unknown, object, object])[] = [
    [kafka, ofKafka, { order: "strict" }],
    [kafka, ofKafka, { commitIntervalMs: 100 }],
    [rabbitmq, ofRabbitmq, { priority: 5 }],
    [rabbitmq, ofRabbitmq, { producer: "shop" }],
    [nats, ofNats, { ackTimeoutMs: 100 }],
    [relay.httpDestination, { url }, { maxAttempts: 3 }],
    [relay.httpDestination, { url }, { maxRedirects: 0 }],
    [formats.debeziumOutbox, { producer: "shop" }, { heartbeatPrefix: "beat" }],
    [formats.debeziumChange, {}, { heartbeatPrefix: "beat" }],
  ];
  for (const [make, good, old] of gone) {
    make(good as never);
    assert.throws(() => make({ ...good, ...old } as never), {
      code: "invalid-option",
      message: new RegExp(`^There is no option \\w+: ${Object.keys(old).join()}\\.`),
    });
  }
});

test("an option that would be ignored beside another one throws", () => {
  for (const [make, message] of [
    [() => formats.json({ idPath: "/id", producer: "a", producerPath: "/p" } as never), /either producer or/],
    [() => formats.stripe({ keyPath: "/k", keyHeader: "k" }), /either keyPath or keyHeader/],
    [() => formats.nats({ producer: "a", idHeader: "id" } as never), /no option nats: idHeader/],
  ] as const)
    assert.throws(make, { code: "invalid-option", message });
});

test("the error for a wrong option does not show a secret", () => {
  for (const make of [
    () => relay.httpDestination({ url, tls: "s3cr3t" as never }),
    () => relay.httpDestination({ url, tls: { password: "s3cr3t" } as never }),
    () => rabbitmq({ ...ofRabbitmq, management: "http://ann:s3cr3t@broker" } as never),
    () => rabbitmq({ ...ofRabbitmq, management: { url: "http://ann:s3cr3t@broker" } } as never),
  ])
    assert.throws(
      make,
      (error: Error) => codeOf(error) === "invalid-option" && !error.message.includes("s3cr3t"),
    );
});
