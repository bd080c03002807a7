import assert from "node:assert/strict";
import test from "node:test";
import { exampleDatabase, stoppedAfter, runExample } from "../../support/run-example.ts";
import { brokerService, exampleFile } from "../documented-programs.ts";
import { testQueue } from "./support.ts";

const process_ = brokerService("rabbitmq");
const payment = JSON.stringify({ account: "a", amount: 5 });

test("the process of docs/sources/rabbitmq.md applies a payment once, as it says", async (t) => {
  const at = await testQueue(t);
  if (at === undefined) return;
  const database = await exampleDatabase(t);
  for (let i = 0; i < 2; i++) await at.publish(payment, { messageId: "e1", headers: { account: "a" } });
  const env = { AMQP_URL: at.url, QUEUE: at.queue };
  assert.equal(
    await runExample(t, database, "rabbitmq", stoppedAfter(2, process_), env),
    "applied duplicate\n",
  );
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 5 }]);
  assert.equal(await at.ready(), 0);
});

test("the topic exchange of docs/brokers.md chooses handlers by the routing key, and publishes an event", async (t) => {
  const [at, subscriber] = [await testQueue(t), await testQueue(t)];
  if (at === undefined || subscriber === undefined) return;
  const { admin, queue } = at;
  const { exchange } = await admin.assertExchange(`events-${queue}`, "topic", { autoDelete: true });
  await admin.bindQueue(queue, exchange, "order.*");
  await admin.bindQueue(subscriber.queue, exchange, "account.credited");
  for (const [type, cents] of [
    ["created", 1],
    ["paid", 100],
    ["paid", 100],
    ["refunded", 30],
  ] as const) {
    const body = Buffer.from(JSON.stringify({ order: "17", account: "a", cents }));
    admin.publish(exchange, `order.${type}`, body, { messageId: type });
  }
  await admin.waitForConfirms();
  const service = exampleFile("recipes/topic-exchange.ts")
    .replace('queue: "billing"', `queue: "${queue}"`)
    .replace('exchange: "events"', `exchange: "${exchange}"`)
    .replace("export default", "const billing =");
  const rest = `
    import { subscribe } from "transactional-inbox";
    let outcomes = 0;
    const settled = new Promise((resolve) => subscribe("outcome", () => ++outcomes === 4 && resolve()));
    await billing.start({ port: false });
    const connection = await client();
    const channel = await connection.createChannel();
    const event = await new Promise((resolve) => channel.consume("${subscriber.queue}", resolve));
    console.log(event.fields.routingKey, JSON.parse(event.content).cents);
    await Promise.all([settled, connection.close()]);
    process.kill(process.pid, "SIGTERM");`;
  const database = await exampleDatabase(t);
  assert.equal(
    await runExample(t, database, "topics", service + rest, { AMQP_URL: at.url }),
    "account.credited 100\n",
  );
  const { rows } = await database.pool.query("select balance::int as balance from account");
  assert.deepEqual(rows, [{ balance: 70 }]);
  const ignored = await database.pool.query(
    "select message_id from seen where handler_version = '(ignored)'",
  );
  assert.deepEqual(ignored.rows, [{ message_id: "created" }]);
});
