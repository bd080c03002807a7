import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { TestContext } from "node:test";
import { testTopic } from "../brokers/kafka/support.ts";
import { streamAt } from "../brokers/nats/support.ts";
import { testQueue as rabbitQueue } from "../brokers/rabbitmq/support.ts";
import { testQueue as sqsQueue } from "../brokers/sqs/support.ts";
import { service } from "../support/services/service.ts";
import { onTestEnd } from "../support/cleanup.ts";

/** A payload that suits the handlers of all examples. */
export const payment = JSON.stringify({
  id: "e1",
  eventId: "e1",
  account: "a",
  amount: 5,
  order: "o1",
  total: 5,
  sku: "s",
  version: 1,
  price: 5,
});

/** The tables of the examples. */
export const tables = `
create table account (id text primary key, balance bigint not null default 0, closed boolean);
create table orders (id text primary key, total int, shipped boolean);
create table price (sku text primary key, price int);
create table payment (id serial, amount int);
create table payment_view (id text);
create table balances_v3 (account text, payments int);
create table invoice as select 'in_1' as id, false as paid, false as voided;
create table processed_messages (message_id text primary key);
create table api_user as select 'u' as id, 'o' as organisation, 't' as token;
create table payment_sent as select 's1' as no, '{}' as body, '2026-11-02Z'::timestamptz as sent_at`;

type Environment = Record<string, string>;

/** Each puts the payment into a broker for the examples that name it. `undefined`: the test was skipped. */
export const brokers: readonly (readonly [RegExp, (t: TestContext) => Promise<Environment | undefined>])[] = [
  [
    /AMQP_URL/,
    async (t) => {
      const at = await rabbitQueue(t);
      for (let i = 0; i < 2; i++) await at?.publish(payment, { messageId: "e1", headers: { account: "a" } });
      return at && { AMQP_URL: at.url, QUEUE: at.queue, DEAD_QUEUE: at.queue };
    },
  ],
  [
    /KAFKA_BROKERS/,
    async (t) => {
      const at = await testTopic(t);
      await at?.publish([{ id: "e1", value: payment }]);
      return at && { KAFKA_BROKERS: at.brokers.join(), TOPIC: at.topic, GROUP: at.groupId };
    },
  ],
  [/DEAD_TOPIC/, async (t) => ({ DEAD_TOPIC: (await testTopic(t))!.topic })],
  [
    /NATS_URL/,
    async (t) => {
      const facts = await service(t, "nats");
      if (facts === undefined) return undefined;
      const at = await streamAt(t, facts, { durable_name: "accounting" });
      await at.publish(payment, "e1");
      return { NATS_URL: facts.url, STREAM: at.stream, SUBJECT: randomUUID() };
    },
  ],
  [
    /SQSClient/,
    async (t) => {
      const at = await sqsQueue(t);
      if (at === undefined) return undefined;
      await at.send([payment, payment]);
      const { region, endpoint, credentials } = at.facts;
      const keys = {
        AWS_ACCESS_KEY_ID: credentials.accessKeyId,
        AWS_SECRET_ACCESS_KEY: credentials.secretAccessKey,
      };
      return {
        ...keys,
        QUEUE_URL: at.queueUrl,
        DEAD_QUEUE_URL: at.queueUrl,
        AWS_REGION: region,
        AWS_ENDPOINT_URL_SQS: endpoint,
      };
    },
  ],
  [
    /httpQueue|(EMAIL|BILLING|TEXTS)_URL/,
    async (t) => {
      const messages = [{ receipt: "r", id: "e1", body: payment }];
      const server = createServer((_, response) => response.end(JSON.stringify(messages.splice(0))));
      await once(server.listen(0, "127.0.0.1"), "listening");
      onTestEnd(t, () => void server.close());
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
      return { QUEUE_URL: url, EMAIL_URL: url, BILLING_URL: url, TEXTS_URL: url };
    },
  ],
];
