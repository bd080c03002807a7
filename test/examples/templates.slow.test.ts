import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { createHmac } from "node:crypto";
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import test from "node:test";
import { promisify } from "node:util";
import type pg from "pg";
import { testTopic } from "../brokers/kafka/support.ts";
import { testQueue } from "../brokers/rabbitmq/support.ts";
import { bundle } from "../../scripts/bundle.ts";
import { freePorts } from "../support/services/ports.ts";
import { compileErrors } from "../support/compile-examples.ts";
import { until } from "../support/wait.ts";
import { databaseOf, startExample } from "./support.ts";

const accountA = "insert into account (id) values ('a')";
const payment = '{"account":"a","amount":5}';
const balance = async (pool: pg.Pool): Promise<number> =>
  (await pool.query<{ balance: number }>("select balance::int from account where id = 'a'")).rows[0]!.balance;

test("examples/webhooks-hono adds a payment once, and ends on SIGTERM", async (t) => {
  const { port = 0 } = await freePorts(["port"]);
  const secret = "whsec_test";
  const { pool, stop } = await startExample(t, "webhooks-hono/server.ts", {
    PORT: String(port),
    STRIPE_SECRET: secret,
  });
  await pool.query("insert into invoice (id) values ('in_1')");
  const url = `http://127.0.0.1:${port}`;
  await until(() =>
    fetch(`${url}/health`).then(
      ({ ok }) => ok,
      () => false,
    ),
  );
  const body = JSON.stringify({
    id: "evt_1",
    object: "event",
    type: "invoice.paid",
    data: { object: { id: "in_1", amount_paid: 700 } },
  });
  const time = Math.floor(Date.now() / 1_000);
  const signature = createHmac("sha256", secret).update(`${time}.${body}`).digest("hex");
  for (const signed of [`t=${time},v1=${signature}`, `t=${time},v1=${signature}`]) {
    const answer = await fetch(`${url}/webhooks/stripe`, {
      method: "POST",
      headers: { "stripe-signature": signed, connection: "close" },
      body,
    });
    assert.equal(answer.status, 204);
  }
  const { rows } = await pool.query("select paid_cents::int from invoice");
  assert.deepEqual(rows, [{ paid_cents: 700 }]);
  await stop();
});

test("examples/lambda-sqs applies a payment once, and names the message that failed", async (t) => {
  const { url, pool } = await databaseOf(t, "lambda-sqs");
  await pool.query("insert into account (id) values ('a')");
  const bodies = ["p1", "p1", "p2"].map((paymentId, i) => ({
    paymentId,
    account: i < 2 ? "a" : "unknown",
    amount: 5,
  }));
  const eventSourceARN = "arn:aws:sqs:eu-central-1:123456789012:payments";
  const Records = bodies.map((body, i) => ({
    ...{
      messageId: `m${i}`,
      body: JSON.stringify(body),
      attributes: {},
      messageAttributes: {},
      eventSourceARN,
    },
  }));
  const program = await bundle({
    name: "lambda-sqs",
    directory: resolve(import.meta.dirname, "../../examples/lambda-sqs"),
    code: `import { handler } from "./handler.ts";
      console.log(JSON.stringify(await handler(${JSON.stringify({ Records })})));
      process.exit();`,
  });
  const { stdout } = await promisify(execFile)(process.execPath, [program], {
    env: { ...process.env, DATABASE_URL: url },
  });
  assert.deepEqual(JSON.parse(stdout), { batchItemFailures: [{ itemIdentifier: "m2" }] });
  assert.equal(await balance(pool), 5);
});

test("examples/nestjs applies a payment once, is healthy, and ends on SIGTERM", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  for (const messageId of ["p1", "p1", "p2"])
    await at.publish(payment, { messageId, type: "payment.received", headers: { account: "a" } });
  const { port = 0 } = await freePorts(["port"]);
  const env = { PORT: String(port), AMQP_URL: at.url, QUEUE: at.queue };
  const { pool, stop } = await startExample(t, "nestjs/main.ts", env, accountA);
  await until(async () => (await balance(pool)) === 10);
  assert.equal(
    (await fetch(`http://127.0.0.1:${port}/health`, { headers: { connection: "close" } })).status,
    200,
  );
  await stop();
});

test("examples/kafka-drizzle books a payment once, keeps one to an unknown account, and ends on SIGTERM", async (t) => {
  const at = await testTopic(t);
  if (at === undefined) return;
  const records = ["p1", "p1", "p2", "p3"].map((id) => ({
    headers: { "payment-id": id },
    value: JSON.stringify({ account: id === "p3" ? "unknown" : "a", cents: 5 }),
  }));
  await at.publish(records);
  const env = { KAFKA_BROKERS: at.brokers.join(","), TOPIC: at.topic };
  const { pool, stop } = await startExample(t, "kafka-drizzle/consumer.ts", env, accountA);
  const counts = `select (select count(*)::int from booking) as bookings, (select cents::int from account) as cents,
    (select count(*)::int from inbox.quarantine) as quarantined`;
  const books = async () => (await pool.query<{ bookings: number; quarantined: number }>(counts)).rows[0]!;
  // The records have no key, so the last one may be in quarantine before the others are booked.
  await until(books, ({ bookings, quarantined }) => bookings >= 2 && quarantined >= 1);
  await stop();
  assert.deepEqual(await books(), { bookings: 2, cents: 10, quarantined: 1 });
});

test("examples/rabbitmq-prisma compiles, books a payment once, and ends on SIGTERM", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const directory = "examples/rabbitmq-prisma";
  const generate = [
    "node_modules/prisma/build/index.js",
    "generate",
    "--schema",
    `${directory}/schema.prisma`,
  ];
  await promisify(execFile)(process.execPath, generate);
  const consumer = readFileSync(`${directory}/consumer.ts`, "utf8");
  const generated = JSON.stringify(resolve(directory, "generated/client.ts"));
  assert.deepEqual(compileErrors([consumer.replace('"./generated/client.ts"', generated)]), []);
  for (const messageId of ["p1", "p1", "p2"]) await at.publish('{"account":"a","cents":5}', { messageId });
  const env = { AMQP_URL: at.url, QUEUE: at.queue };
  const { pool, stop } = await startExample(t, "rabbitmq-prisma/consumer.ts", env, accountA);
  await until(async () => (await pool.query("select from account where cents = 10")).rowCount === 1);
  await stop();
});
